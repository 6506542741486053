# Functions for scenarios in which an ordinary user runs `dev`; testdata/compare/README.md describes them.

as_user() { setpriv --reuid=1234 --regid=1234 --groups=docker env HOME=/run/user "$@"; }

# The checkout may be out of the user's reach.
prepare_user() {
  install -d -o 1234 /run/user /run/user/bin
  touch /run/user/bin/nomadctl
  mount --bind "$(command -v nomad)" /run/user/bin/nomadctl
}

dev() { as_user /run/user/bin/nomadctl dev "$@"; }

# Moves the daemon into PID and network namespaces of its own, and makes it the user's context. 192.168.65.1 stands for the host.
start_desktop() {
  terminate docker
  ip netns add desktop
  ip link add desktop type veth peer name eth0 netns desktop
  ip address add 192.168.65.1/24 dev desktop
  ip link set desktop up
  ip -netns desktop -batch - <<<$'link set lo up\naddress add 192.168.65.2/24 dev eth0\nlink set eth0 up'

  spawn desktop nsenter --net=/run/netns/desktop unshare --pid --kill-child --mount-proc --propagation slave \
    bash -c 'mount --make-rshared /; "$@"; exit' init dockerd --config-file /run/docker.json \
    --exec-opt native.cgroupdriver=cgroupfs --host unix:///run/desktop.sock --host-gateway-ip 192.168.65.1
  await_startup desktop 'request --unix-socket /run/desktop.sock http://localhost/_ping'
  as_user docker context create desktop --docker host=unix:///run/desktop.sock
  as_user docker context use desktop

  # Like Docker Desktop, it joins the two loopbacks for the ports of containers, and leads containers to the host's.
  sysctl -q net.ipv4.conf.desktop.route_localnet=1
  ip netns exec desktop sysctl -q net.ipv4.conf.eth0.route_localnet=1
  nft -f - <<END
table ip desktop {
  chain output { type nat hook output priority -100; ip daddr 127.0.0.1 tcp dport { $1 } dnat to 192.168.65.2; }
  chain postrouting { type nat hook postrouting priority 100; oif desktop masquerade; }
  chain prerouting { type nat hook prerouting priority -100; iif desktop dnat to 127.0.0.1; }
}
END
  ip netns exec desktop nft 'table ip desktop { chain prerouting { type nat hook prerouting priority -110; iif eth0 dnat to 127.0.0.1; }; }'
}
