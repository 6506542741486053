# What happens to the machine. After each step all jobs have to be right again without help.

STEPS=(
  install_release upgrade cap_slice reboot_host share_cpu replace_resolv_conf reload_nftables reload_ufw
  restart_docker restart_docker_live reboot_without_agent reset_host change_address
)
TYPES=(service system batch)
DRIVERS=(raw_exec exec docker)
PORTS=({8001..8009})

await() {
  local deadline=$((SECONDS + 900))
  until (if [ $# = 1 ]; then eval "$1"; else "$@"; fi) >await.log 2>&1; do
    ((SECONDS < deadline)) || { tail await.log; echo "timed out waiting for: $*"; return 1; } >&2
    sleep 3
  done
}

api() { guest "curl --silent --fail 'http://127.0.0.1:4646/v1/$1'"; }

is_right() { [ "$(curl --silent --noproxy '*' --max-time 30 "http://$ADDRESS:$1/cgi-bin/report" | xargs)" = "$ADDRESS hi" ]; }

await_all_right() {
  local port
  for port in "${PORTS[@]}"; do await is_right "$port"; done
  await "api allocations | jq -e 'map(select(.DesiredStatus == \"run\").ClientStatus) == [range(9) | \"running\"]'"
  api allocations | jq -e 'all(.ClientStatus != "failed")' >/dev/null
  # A server keeps its advertised address until it is restarted. The last release has no conditions.
  await "api agent/conditions | jq -e --slurp 'add // [] | all(.Message | contains(\"advertises\"))'"
}

# Runs a command in the guest, which must restart no task.
without_restarts() {
  local before
  before=$(guest cat /srv/starts)
  guest "$1"
  await_all_right
  [ "$(guest cat /srv/starts)" = "$before" ]
}

install_release() {
  tar -c old.deb new.deb -C "$HERE" prepare.sh | guest tar -x
  guest sh prepare.sh
  await "api nodes | jq -e 'any(.Drivers.docker.Healthy)' | grep true"

  local type driver image port=8000
  for type in "${TYPES[@]}"; do
    for driver in "${DRIVERS[@]}"; do
      image= port=$((port + 1))
      [ "$driver" != docker ] || image='image = "box:1"'
      sed "s/NAME/$type-$driver/; s/IMAGE/$image/" "$HERE/jobs.hcl" |
        guest nomadctl job run -detach -var "type=$type" -var "driver=$driver" -var "port=$port" - >/dev/null
    done
  done
}

upgrade() { without_restarts 'dpkg --install new.deb && systemctl restart nomadctl && systemctl is-active nomad-tasks'; }

cap_slice() {
  guest systemctl set-property --runtime nomad.slice MemoryMax=2G
  [ "$(guest "find /sys/fs/cgroup/nomad.slice -path '*.t/memory.max' | xargs cat" | grep -cx $((32 << 20)))" = 6 ]
}

# Every task has had its signal and its time, while /srv was mounted and the network was up.
reboot_host() {
  guest ': >/srv/saved'
  reboot_machine
  [ "$(guest sort -u /srv/saved | wc -l)" = 9 ]
}

share_cpu() {
  cap_slice
  local unit=/sys/fs/cgroup/nomad.slice/nomad-tasks.service
  await "[ \$(guest cat $unit/cpu.weight) = \$(guest 'cat $unit/*-*/cpu.weight' | jq --slurp add) ]"
  [ "$(guest 'ls -d /sys/fs/cgroup/nomad.slice/docker-*' | wc -l)" = 3 ]
}

replace_resolv_conf() {
  without_restarts 'resolvectl domain eth0 lan.test'
  without_restarts 'cp /etc/resolv.conf /etc/resolv.new && mv /etc/resolv.new /etc/resolv.conf'
}

# Prints the time, by the guest's clock, from the end of a command until a port and DNS work.
measure() {
  without_restarts "$1 >/dev/null && time -p until curl -sm 1 http://$ADDRESS:8001/cgi-bin/report | grep -q $ADDRESS; do sleep 0.1; done"
}

reload_nftables() {
  measure 'systemctl start nftables'
  measure 'systemctl reload nftables'
}

reload_ufw() {
  guest ufw allow 22/tcp
  measure 'ufw --force enable'
  measure 'ufw reload'
}

restart_docker() { guest "echo '{\"live-restore\": true}' >/etc/docker/daemon.json; systemctl restart docker"; }

restart_docker_live() { without_restarts 'systemctl restart docker'; }

reboot_without_agent() {
  guest systemctl stop nomadctl
  await is_right 8003
  reboot_host
}

reset_host() {
  guest sync
  pull_plug
  power_on
}

change_address() {
  guest "sed -i s/$ADDRESS/10.77.0.3/ /etc/systemd/network/eth0.network; systemd-run --on-active=1 networkctl reload"
  ADDRESS=10.77.0.3
}
