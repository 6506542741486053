# Runs the scenario in the current directory on a private host. Every process and mount ends with its namespaces.
#
# The script calls itself once for each stage: supervise, enter, isolate, init.
set -eu

# Prints type, mount point and options of each cgroup hierarchy.
hierarchies() {
  findmnt --raw --noheadings --types cgroup,cgroup2 --output FSTYPE,TARGET,FS-OPTIONS | grep ' /sys/fs/cgroup'
}

# Prints the run's cgroup in each hierarchy. Version 2 allows no controllers below a group that has processes.
run_cgroups() {
  local type target options parent
  hierarchies | while read -r type target options; do
    parent=
    if [ "$type" = cgroup ]; then
      parent=$(sed -En "s/^[0-9]+:(name=)?${target##*/}://p" /proc/self/cgroup)
    fi
    echo "$target${parent%/}/nomadctl-compare-$$"
  done
}

remove_cgroups() {
  for _ in {1..50}; do
    find "${cgroups[@]}" -depth -type d -delete 2>/dev/null || true
    [ -n "$(ls -d "${cgroups[@]}" 2>/dev/null)" ] || return 0
    sleep 0.1
  done
}

supervise() {
  mapfile -t cgroups < <(run_cgroups)
  setpriv --pdeathsig KILL bash "$0" enter "${cgroups[@]}" &
  local sandbox=$! status=0

  # The first signal ends the run. Later ones must not interrupt the cleanup.
  trap 'trap "" HUP INT TERM; kill -KILL $sandbox || true' HUP INT TERM
  wait $sandbox || status=$?
  trap '' HUP INT TERM

  remove_cgroups
  exit $status
}

# On cgroup v1, all Nomad clients of a host share their groups. A cgroup namespace keeps runs apart.
enter() {
  local cgroup file
  for cgroup; do
    mkdir -p "$cgroup"
    for file in cpuset.cpus cpuset.mems; do
      [ ! -e "$cgroup/../$file" ] || cat "$cgroup/../$file" >"$cgroup/$file"
    done
    echo $$ >"$cgroup/cgroup.procs"
  done

  exec unshare --mount --cgroup bash "$0" isolate
}

isolate() {
  local type target options
  while read -r type target options; do
    umount --lazy "$target"
    mount -t "$type" -o "${options/release_agent=*,/}" "$type" "$target"
  done <<<"$(hierarchies)"

  # On version 2, the root must be empty to pass its controllers on.
  if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    mkdir /sys/fs/cgroup/init
    echo $$ >/sys/fs/cgroup/init/cgroup.procs
  fi

  exec unshare --net --pid --ipc --uts --kill-child --mount-proc bash "$0" init
}

# Replaces a file of the host, which may be a link into /run, with standard input.
replace_file() {
  local target copy=/run/${1##*/}
  target=$(realpath --canonicalize-missing "$1")
  cat >"$copy"
  [[ $target != /run/* ]] || install -D /dev/null "$target"
  mount --bind "$copy" "$target"
}

mount_directories() {
  mount -t tmpfs -o mode=755,size=16g tmpfs /run
  mkdir /run/{work,agents,pids,tmp}
  mount --no-canonicalize --bind . /run/work
  mount -t tmpfs -o mode=755 tmpfs /var/lib
  chmod 1777 /run/tmp
  chmod 777 /run/work
  mount --make-rshared /
}

create_network() {
  hostname testhost
  printf '127.0.0.1 localhost\n192.0.2.1 testhost\n' | replace_file /etc/hosts
  echo 'nameserver 192.0.2.1' | replace_file /etc/resolv.conf

  ip -batch - <<END
link set lo up
link add eth0 type veth peer name peer0
link set eth0 addrgenmode none
link set peer0 addrgenmode none
address add 192.0.2.1/24 dev eth0
link set peer0 up
link set eth0 up
END
}

# The root file system of `exec` tasks and containers. Nomad would otherwise copy /usr for each task.
create_rootfs() {
  mkdir -p /run/rootfs/{bin,etc,tmp}
  chmod 1777 /run/rootfs/tmp
  cp "$(command -v busybox)" /run/rootfs/bin
  chroot /run/rootfs /bin/busybox --install -s /bin
  printf '%s::/:/bin/sh\n' root:x:0:0 daemon:x:1:1 nobody:x:65534:65534 >/run/rootfs/etc/passwd
  printf '%s:\n' root:x:0 daemon:x:1 nogroup:x:65534 >/run/rootfs/etc/group
}

init() {
  umask 022
  mount_directories
  create_network
  create_rootfs
  cd /run/work

  local status=0
  TMPDIR=/run/tmp timeout "$TIMEOUT" env --default-signal bash .harness/main.sh || status=$?
  [ $status != 124 ] || echo "the run took more than $TIMEOUT seconds" >&2

  source .harness/steps.sh
  save_state 2>/dev/null || true
  exit $status
}

"$@"
