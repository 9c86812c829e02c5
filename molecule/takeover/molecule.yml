---
# The current site.yml takes over a cloud that an earlier release of this collection deployed and its users changed, while they
# write to it. versions.yml names the release; NEBULA_FORMAT selects another.
ansible:
  env:
    NEBULA_INVENTORY: molecule/takeover/format${NEBULA_FORMAT:-8}/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/format${NEBULA_FORMAT:-8}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/format${NEBULA_FORMAT:-8}/inventory
# Generate the inventory's vault with the earlier release.
dependency:
  command: python -m lab.molecule.earlier secrets molecule/takeover/format${NEBULA_FORMAT:-8}/inventory
