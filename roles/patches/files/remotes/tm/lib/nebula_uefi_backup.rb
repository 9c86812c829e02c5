# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 35).
# OpenNebula does not back up UEFI variables. The restic driver uploads all files named disk.*, and its restore takes
# only those with a number for disks.
module NebulaUefiBackup

    LIBVIRT_DIRECTORY = '/var/lib/libvirt/qemu/nvram'

    # Every driver runs this code after it has created the staging directory.
    def save_tpm_sh
        "#{super}\n#{save_uefi_sh}"
    end

    private

    def save_uefi_sh
        firmware = @vm.text('TEMPLATE/OS/FIRMWARE').to_s
        return '' if firmware.casecmp?('BIOS')

        # libvirt's file is left from an earlier run, unless the VM runs. The HA agent keeps a copy in nvram/.
        directories = firmware.include?('/') ? [] : ["#{@vm_dir}/nvram", LIBVIRT_DIRECTORY]
        directories.reverse! if File.basename($PROGRAM_NAME).end_with?('_live')
        stores = directories.map {|directory| "#{directory}/one-#{@vid}_VARS.{fd,qcow2}" }
        # With a firmware given by path, the file is named after the VM, which may have been renamed since.
        stores << "\"$(ls -t #{@vm_dir}/*_VARS.fd 2>/dev/null | head -n 1)\""
        <<~SCRIPT
            for store in #{stores.join(' ')}; do
                if [ -f "$store" ]; then
                    cp "$store" #{@bck_dir}/disk.uefi.0
                    break
                fi
            done
        SCRIPT
    end

end

KVMDomain.prepend(NebulaUefiBackup)
