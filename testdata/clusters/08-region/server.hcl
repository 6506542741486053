# As a configuration management tool writes it: every key spelled out.
region             = "europe"
datacenter         = "ams1"
log_level          = "INFO"
enable_syslog      = false
leave_on_interrupt = true
leave_on_terminate = false

server {
  enabled            = true
  bootstrap_expect   = 1
  rejoin_after_leave = false
  enabled_schedulers = ["service", "batch", "system"]
  node_gc_threshold  = "24h"
  eval_gc_threshold  = "1h"
  job_gc_threshold   = "4h"
  encrypt            = ""
}

acl {
  enabled    = false
  token_ttl  = "30s"
  policy_ttl = "30s"
}
