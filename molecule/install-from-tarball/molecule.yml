---
# The collection as users get it: installed from its tarball and from a git URL, and run by name outside the checkout.
scenario: {}
