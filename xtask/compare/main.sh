# Starts what a scenario needs, then runs its steps.
set -eEu
trap 'report_failure $?' ERR

report_failure() {
  local frame
  ((BASH_SUBSHELL == 0)) || return 0
  for ((frame = 1; frame < ${#BASH_SOURCE[@]} - 1; frame++)); do
    local file=${BASH_SOURCE[frame]} line=${BASH_LINENO[frame - 1]}
    echo "exit code $1 at ${file##*/}:$line: $(sed -n "${line}s/^ *//p" "$file")" >&2
  done
}

source /run/work/.harness/steps.sh
source /run/work/.harness/servers.sh
source /run/work/.harness/hosts.sh
source /run/work/.harness/laptop.sh

if needs docker; then start_docker; fi
if needs consul; then start_consul; fi
if needs vault; then start_vault; fi
if [ -e setup ]; then source /run/work/setup; fi
if [ -n "$AGENTS" ]; then start_cluster; fi

source /run/work/steps
