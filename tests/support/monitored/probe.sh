#!/bin/sh
# probe.sh COUNT: run a node's VM probe on COUNT domains of libvirt's test driver, in a mount namespace of its own.
# The second run finds all forecasts expired, as five minutes after a failover.
# Prints each run's seconds, the number of renewed forecasts, and the report.
set -eu
count=$1
work=/var/tmp/one_db
# A forecast ends early without monitord's settings.
settings=$(cat "$work/config")
mount -t tmpfs lab "$work"
printf %s "$settings" >"$work/config"
mount -t tmpfs lab /run/one
mkdir "$work/bin"
{
    printf ' Id Name State\n---\n'
    for number in $(seq "$count"); do
        echo " $number one-$number running"
        cat >"$work/one-$number.xml" <<XML
<node><domain type="test"><name>one-$number</name><uuid>$(cat /proc/sys/kernel/random/uuid)</uuid>
<memory>4194304</memory><os><type>hvm</type></os></domain></node>
XML
    done
} >"$work/list"
# One file for each domain, because the test driver parses its whole file in every call.
cat >"$work/bin/virsh" <<SCRIPT
#!/bin/sh
[ "\$4" != list ] || exec cat $work/list
exec $(command -v virsh) --connect "test://$work/\$5.xml" "\$4" "\$5"
SCRIPT
chmod +x "$work/bin/virsh"
for _run in first expired; do
    find /run/one -type f -exec touch --date='1 hour ago' {} +
    began=$(date +%s.%N)
    PATH=$work/bin:$PATH /var/tmp/one/im/kvm-probes.d/vm/monitor/poll.rb >"$work/report" </dev/null
    awk "BEGIN {print $(date +%s.%N) - $began}"
done
find /run/one -type f -mmin -30 | wc --lines
cat "$work/report"
