---
# site.yml is killed midway, on the controller and on the hosts. One more run must complete the deployment.
#
# By default, one deployment is killed at four points. KILLED_TRIALS=20 runs 20 separate trials that kill deployments and joins.
# KILLED_SEED selects other points, and KILLED_TRIAL repeats a trial that was printed.
ansible:
  env:
    NEBULA_INVENTORY: molecule/interrupted-deploy/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/interrupted-deploy/inventory
