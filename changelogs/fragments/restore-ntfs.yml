---
bugfixes:
  - restore - fetching a directory from NTFS names what its archive lacks, which is Windows' ACLs and compressed or deduplicated files.
    The archive is still written, but the command and the playbook then fail.
