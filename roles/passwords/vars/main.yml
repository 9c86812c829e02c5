---
# The database passwords to accept. MariaDB allows several for one user.
__passwords_accepted: "{{ [passwords_db] + ([passwords_db_before] if passwords_stage == 'both' else []) }}"
__passwords_state: "{{ {'both': 'known', 'new': 'only'}[passwords_stage] }}"
