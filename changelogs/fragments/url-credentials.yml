---
security_fixes:
  - repository_offer, repository_source - credentials in a repository URL are masked in results, diffs and the journal.
bugfixes:
  - repository_offer - finds the versions in a repository whose URL contains credentials.
