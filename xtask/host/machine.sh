# A Debian 12 server under QEMU, in the current directory and network namespace. It is 10.77.0.2, and we are 10.77.0.1.

ADDRESS=10.77.0.2
PACKAGES=linux-image-cloud-amd64,systemd-sysv,systemd-resolved,dbus,udev,openssh-server,docker.io,apparmor,ufw,nftables
PACKAGES+=,iproute2,procps,curl,busybox-static

build_image() {
  local mirror
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Release: bookworm' | sed -n 1p)
  rm -rf --one-file-system root key key.pub
  mmdebstrap --variant=apt --include="$PACKAGES" bookworm root ${mirror:+"$mirror"}

  ssh-keygen -q -t ed25519 -N '' -f key
  install -D key.pub root/root/.ssh/authorized_keys
  echo vm >root/etc/hostname
  echo '127.0.0.1 localhost vm' >root/etc/hosts
  echo '/dev/vda / ext4 defaults 0 1' >root/etc/fstab
  printf '%s\n' '[Match]' Name=eth0 '[Network]' "Address=$ADDRESS/24" Gateway=10.77.0.1 DNS=10.77.0.1 >root/etc/systemd/network/eth0.network
  printf '%s\n' FallbackDNS= LLMNR=no >>root/etc/systemd/resolved.conf
  ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
  chroot root systemctl --quiet enable systemd-networkd
  chroot root systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer e2scrub_reap.service serial-getty@ttyS0.service

  cp root/boot/vmlinuz-* kernel
  cp root/boot/initrd.img-* initrd
  mkfs.ext4 -q -F -d root image.new 8G
  mv image.new image
  rm -rf --one-file-system root
}

create_machine() {
  cp --sparse=always image disk
  rm -f srv
  mkfs.ext4 -q srv 64M
  ip -batch - <<END
link set lo up
tuntap add tap0 mode tap
address add 10.77.0.1/24 dev tap0
link set tap0 up
END
}

# Without KVM the guest's clock counts its instructions, so that a slow host causes no timeouts in it.
power_on() {
  local accelerator=(-accel tcg -icount shift=1 -cpu Westmere)
  [ ! -w /dev/kvm ] || [ -n "${NOMADCTL_NO_KVM:-}" ] || accelerator=(-accel kvm -cpu host)
  qemu-system-x86_64 "${accelerator[@]}" -m 3072 -display none -serial file:console -daemonize -pidfile pid -no-reboot \
    -kernel kernel -initrd initrd -append 'root=/dev/vda console=ttyS0 net.ifnames=0 mitigations=off quiet' \
    -drive file=disk,format=raw,if=virtio,cache=unsafe -drive file=srv,format=raw,if=virtio,cache=unsafe \
    -device virtio-rng-pci -nic tap,ifname=tap0,script=no,downscript=no,model=virtio-net-pci
  await guest true
}

await_power_off() {
  await '[ ! -e pid ]'
  guest -O exit 2>/dev/null || true
}

pull_plug() {
  [ ! -e pid ] || kill "$(<pid)"
  await_power_off
}

reboot_machine() {
  guest systemctl reboot || true
  await_power_off
  power_on
}

guest() {
  ssh -F none -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error -o ConnectTimeout=60 \
    -o ServerAliveInterval=60 -o ControlMaster=auto -o ControlPath=%h.ssh -o ControlPersist=600 "root@$ADDRESS" "$@"
}
