# Runs the steps on a new machine. Arguments: the last release's program, version and commit. `new.deb` is this version.
set -eEu
HERE=$(dirname "$0")
source "$HERE/machine.sh"
source "$HERE/steps.sh"

# The package of the release: this one with its program, unit and version.
pack_release() {
  rm -rf old
  dpkg-deb --raw-extract new.deb old
  strip -o old/usr/bin/nomadctl "$1"
  git -C "$HERE" show "$3:xtask/dist/nomadctl.service" >old/usr/lib/systemd/system/nomadctl.service
  sed -i "s/^Version:.*/Version: $2/" old/DEBIAN/control
  dpkg-deb -Znone --build old old.deb
}

if [ $# = 3 ]; then
  [ -e image ] || build_image
  pack_release "$@"
  # The machine has no way out, and ends with these namespaces.
  exec unshare --net --pid --kill-child --mount-proc bash "$0"
fi

trap 'guest journalctl --no-pager >journal.log; echo "the journal is in $PWD/journal.log" >&2' EXIT
create_machine
power_on
for step in "${STEPS[@]}"; do
  echo "[${SECONDS}s] $step"
  "$step"
  await_all_right
done
