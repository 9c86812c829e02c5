---
bugfixes:
  - backup - a VM keeps its repository, so an owner's first backup, a new ``FS_FREEZE`` or growing past 256 GiB no longer
    uploads all its data again.
    Existing backups stay where they are. Earlier releases cannot restore the new ones.
  - backup - lists, retention and health date a VM's new backups by their data, not by the end of their upload.
  - backup - a VM without a first backup no longer postpones pruning.
  - backup - pruning runs daily and is no longer limited to 32 GiB, with which large repositories kept growing.
    It gives way to requested backups and to owners' restores.
    Health reports ``backup_unpruned`` if it falls behind.
  - site - the final report repeats why backups will fail.
