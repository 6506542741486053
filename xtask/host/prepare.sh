# Runs in the guest: installs the last release, with a disk for the tasks' data, their script and an image.
set -eu

echo '/dev/vdb /srv ext4 defaults 0 2' >>/etc/fstab
systemctl daemon-reload
mount /srv
mkdir /srv/cgi-bin
install -m 666 /dev/null /srv/starts
install -m 666 /dev/null /srv/saved
echo hi >/srv/index.html

cat >/srv/task.sh <<'END'
trap 'sleep 2; busybox nslookup -type=a probe.service.nomad. 2>&1 | grep -q NXDOMAIN && echo $NOMAD_JOB_NAME >>/srv/saved; exit 0' USR1
echo $NOMAD_JOB_NAME >>/srv/starts
busybox httpd -f -h /srv -p 127.0.0.1:7000 &
busybox httpd -f -h /srv -p $NOMAD_PORT_http &
wait
END

install /dev/stdin /srv/cgi-bin/report <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
busybox nslookup -type=a web-8001.service.nomad. | sed -n 's/^Address: //p'
busybox wget -q -O - http://127.0.0.1:9000/
END

mkdir -p box/bin
cp /bin/busybox box/bin
chroot box /bin/busybox --install -s /bin
tar -c -C box . | docker import - box:1

dpkg --install old.deb
cat >/etc/nomadctl.d/test.hcl <<'END'
client {
  cpu_total_compute = 8000
  host_volume "srv" { path = "/srv" }
}
plugin "raw_exec" {
  config { enabled = true }
}
plugin "docker" {
  config {
    gc { image = false }
  }
}
END
systemctl enable --now nomadctl
