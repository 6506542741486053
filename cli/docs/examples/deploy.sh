#!/usr/bin/env bash
# Deploys a service job from CI: waits for its canaries, tests them, and promotes them or fails the deployment.
#
#   deploy.sh [-var NAME=VALUE]... FILE
#
# NOMAD_ADDR, NOMAD_TOKEN and NOMAD_NAMESPACE choose the cluster. Each instance of the service SERVICE (default: the
# job's ID) that has the tag "canary" must answer SMOKE_PATH (default: /). Exits with 0 only if the release is live.
# Give the CI step a timeout: a version that fits on no node waits in the queue.
set -euo pipefail

smoke_test() {
  local addresses address
  addresses=$(nomadctl service info -json "${SERVICE:-$job}" |
    jq -er '.[] | select(.Tags | index("canary")) | "\(.Address):\(.Port)"') || return
  for address in $addresses; do
    curl -fsS --max-time 10 -o /dev/null "http://$address${SMOKE_PATH:-/}" || return
  done
}

# The job file may name its own namespace and region, and the commands below have to look there.
spec=$(nomadctl job run -output "$@")
namespace=$(jq -r '.Job.Namespace // empty' <<<"$spec")
region=$(jq -r '.Job.Region // empty' <<<"$spec")
[ -z "$namespace" ] || export NOMAD_NAMESPACE=$namespace
[ -z "$region" ] || export NOMAD_REGION=$region

# A plan exits with 1 if allocations would change, and with 255 on an error.
nomadctl job plan "$@" || [ $? -eq 1 ]

evaluation=$(nomadctl job run -json-output "$@" | jq -r .EvalID)
while true; do
  result=$(nomadctl eval status -json "$evaluation")
  [ "$(jq -r .Status <<<"$result")" = pending ] || break
  sleep 1
done
job=$(jq -r .JobID <<<"$result")
deployment=$(nomadctl job deployments -latest -json "$job" | jq -r .ID)

while true; do
  # A first deployment has no canaries, and one that has ended needs no decision.
  canaries=$(nomadctl deployment status -json "$deployment" | jq -r '
    [.TaskGroups[] | select(.DesiredCanaries > 0 and (.Promoted | not))] as $groups
    | if (.Status | IN("successful", "failed", "cancelled")) or $groups == [] then "none"
      elif all($groups[]; .HealthyAllocs >= .DesiredCanaries) then "healthy"
      else "starting" end')
  [ "$canaries" = starting ] || break
  sleep 1
done

if [ "$canaries" = healthy ]; then
  if ! smoke_test; then
    nomadctl deployment fail -detach "$deployment"
    exit 1
  fi
  nomadctl deployment promote -detach "$deployment"
fi

# This follows the deployment to its end, and exits with 1 if it has failed.
nomadctl eval status -monitor "$evaluation"
