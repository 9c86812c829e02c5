#!/bin/sh
# Hardens a blank lab host as the CIS benchmark asks, and gives it a German locale. Run it as root.
# It reads the sudo password of a new user admin from standard input. The lab's own user stays as it is, for the tests.
set -eu
read -r password
umask 022
export DEBIAN_FRONTEND=noninteractive

# The lab's image leaves out translations.
sed -i '\|/usr/share/locale|d' /etc/dpkg/dpkg.cfg.d/*
apt-get -qq update
apt-get -qq install --reinstall locales apt coreutils bash '?installed ?name(^libapt-pkg)'
echo 'de_DE.UTF-8 UTF-8' >/etc/locale.gen
locale-gen
update-locale LANG=de_DE.UTF-8 LANGUAGE=de_DE:de
systemctl set-environment LANG=de_DE.UTF-8 LANGUAGE=de_DE:de

id admin >/dev/null 2>&1 || useradd --create-home --shell /bin/bash --groups sudo admin
echo "admin:$password" | chpasswd
cp -rT ~operator/.ssh ~admin/.ssh
chown -R admin: ~admin/.ssh
printf 'Defaults use_pty, umask=0077, logfile=/var/log/sudo.log, timestamp_timeout=0\n' >/etc/sudoers.d/cis
chmod 440 /etc/sudoers.d/cis

echo 'umask 077' >/etc/profile.d/cis.sh
for stack in /etc/pam.d/common-session /etc/pam.d/common-session-noninteractive; do
    sed -i '/pam_umask/d' "$stack"
    echo 'session optional pam_umask.so nousergroups umask=0077' >>"$stack"
done

for directory in /tmp /var/tmp /dev/shm; do
    if ! mountpoint -q "$directory"; then
        echo "$directory $directory none bind,nodev,nosuid,noexec 0 0" >>/etc/fstab
        mount "$directory"
    fi
    mount -o remount,bind,nodev,nosuid,noexec "$directory"
done

echo 'Nur für berechtigte Benutzer.' >/etc/issue.net
cat >/etc/ssh/sshd_config.d/00-cis.conf <<END
AllowUsers admin operator
AllowGroups sudo $(id -gn operator)
Banner /etc/issue.net
ClientAliveInterval 15
ClientAliveCountMax 3
DisableForwarding yes
LoginGraceTime 60
LogLevel VERBOSE
MaxAuthTries 4
MaxSessions 10
MaxStartups 10:30:60
PermitRootLogin no
END
systemctl reload ssh
