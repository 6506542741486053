# A directory through which the steps of the pipeline pass their results.
name      = "pipeline"
type      = "host"
plugin_id = "mkdir"

# Tasks of the exec driver run as nobody.
parameters {
  uid = "65534"
}
