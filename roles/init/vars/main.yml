---
# Unlike a task's paths, realpath starts from the directory in which ansible-playbook was started.
__init_directory: "{{ init_inventory | expanduser | realpath }}"
# The inventory appears complete or not at all, so that an interrupted run can be repeated.
__init_scratch: "{{ __init_directory | dirname }}/.{{ __init_directory | basename }}.partial"
