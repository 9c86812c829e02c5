---
argument_specs:
  main:
    short_description: Generate the passwords and CA of a cloud
    description:
      - Runs on the controller. Adds missing secrets to the vault, and changes existing ones only on request.
    options:
      secrets_stage:
        description: >-
          V(generate) adds missing secrets, V(renew) adds new passwords beside the current ones, and V(finish) deletes the old
          ones. nebula.ha.passwords runs the last two in that order.
        type: str
        choices: [generate, renew, finish]
        default: generate
      secrets_inventory:
        description: The inventory directory. Defaults to that of the current run.
        type: str
      secrets_vault:
        description: The encrypted file with the secrets. Defaults to C(group_vars/all/vault.yml) in O(secrets_inventory).
        type: str
      secrets_password_file:
        description: The file with the vault password. Defaults to C(.vault-password) in O(secrets_inventory).
        type: str
      secrets_names:
        description: The password variables to generate.
        type: list
        elements: str
        default:
          - one_oneadmin_password
          - one_db_password
      secrets_rotation_began:
        description: When an unfinished run with C(passwords_all) began. That run keeps it in the vault.
        type: str
        version_added: 0.9.0
      secrets_rotation_migrates:
        description: Set in the vault once that run has only the VMs' migrations and the vault password left.
        type: str
        version_added: 0.9.0
      secrets_length:
        description: Length of each generated password.
        type: int
        default: 32
      secrets_ca_file:
        description: >-
          Path to which the CA certificate is written for users. The CA's key stays in the vault. Defaults to C(ca.crt) beside
          O(secrets_vault).
        type: str
      secrets_ca_name:
        description: Name of the CA. Defaults to C(one_zone_name), followed by C(CA).
        type: str
      secrets_ca_days:
        description: Validity of the CA certificate in days.
        type: int
        default: 3650
