---
security_fixes:
  - The status page refuses undeclared server accounts, and slows and records wrong passwords.
