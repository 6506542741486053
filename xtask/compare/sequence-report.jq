# Describes each job without IDs, nodes or times, in lines that begin with its name.
#
# The input is the lists of jobs, deployments and allocations, then the registrations of each service.
# $history has the deployments of all checkpoints so far, since Nomad may collect one within minutes.
# $traces has lines of the form PATH:TEXT.

($traces | split("\n") | map(split(":") | select(length == 2))) as $lines
| def traces($suffix): [$lines[] | select(.[0] | endswith($suffix))[1]];

.[2] as $allocs | (.[3:] | add) as $services
| .[0][] | .ID as $job
| [$allocs[] | select(.JobID == $job)] as $own
| ([$history[][] | select(.JobID == $job)] | group_by(.CreateIndex) | map(max_by(.ModifyIndex))) as $deployments
| "\($job) " + (
  # Nomad calls a system job running even if it runs nowhere, and reverts it without a deployment.
  # It calls a job that finds no room either pending or running, depending on the order of its writes.
  (select(.Type != "system" or .Stop) | "job: \(.Status | sub("pending"; "running"))\(if .Stop then ", stopped" else "" end)"),
  (if .Type == "system" then $deployments[] | select(.Status | IN("running", "failed")) else $deployments[-1:][] end
    | "deployment: v\(.JobVersion) \(.Status)"),

  ([$own[] | select(.ClientStatus | IN("pending", "running", "unknown")) | [
    "\(.Name | ltrimstr($job + ".")): v\(.JobVersion) \(.DesiredStatus) \(.ClientStatus)",
    (select(.DeploymentStatus.Canary) | "canary"),
    "tasks=\([.TaskStates // {} | to_entries[] | select(.value.State == "running").key] | sort | join(","))",
    "starts=\(traces("starts/" + .ID) | sort | join(","))",
    "data=\(traces(.ID + "/alloc/data/history") | unique | join(","))",
    "config=\(traces(.ID + "/main/local/config")[])"
  ] | join(" ")] | sort[]),

  ([$services[] | select(.JobID == $job) | "service\(.ServiceName | ltrimstr($job)): \(.Tags | join(","))"] | sort[]),

  "revisions running: \(traces($job + "/process") | sort)",

  (select(.Type == "batch") |
    "finished: \(traces($job + "/finished") | sort)",
    "exit codes of failures: \([$own[].TaskStates.main | select(.Failed).Events[] | select(.Type == "Terminated").ExitCode] | unique)")
)
