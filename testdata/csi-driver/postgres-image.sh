#!/bin/sh
# Imports the image postgres:test into the daemon at DOCKER_HOST: this host's PostgreSQL, busybox, and the CSI driver
# with the programs that it runs. Usage: postgres-image.sh DRIVER EMPTY_DIRECTORY
set -eu
mkdir -p "$2" && cd "$2"
home=$(find /usr/lib/postgresql -name initdb | sort -V | tail -n 1 | xargs dirname | xargs dirname)
programs="$home/bin/postgres $home/bin/initdb $home/bin/psql /sbin/losetup /sbin/mkfs.ext4"
libraries=$(ldd $programs | grep -o '/[^ ]*\.so[^ ]*' | sort -u)
cp -rL --parents $programs $libraries "$home/lib/plpgsql.so" "$home/lib/dict_snowball.so" /usr/share/postgresql \
  /usr/share/zoneinfo/UTC /etc/mke2fs.conf /bin/busybox .
cp "$1" bin/csi-driver
for name in sh cp head; do ln -s busybox "bin/$name"; done
mkdir -m 1777 tmp
printf 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n' > etc/passwd
# The host's ld.so.conf may name further folders.
folders=$(dirname $libraries | sort -u | paste -sd:)
tar -c . | docker import --change "ENV PATH=$home/bin:/sbin:/bin LD_LIBRARY_PATH=$folders TZ=UTC" - postgres:test
