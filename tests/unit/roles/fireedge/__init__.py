"""The role's preload scripts for FireEdge, run by Node.js with a small test double and a private memcached."""
