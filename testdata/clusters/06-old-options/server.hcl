# From the time before plugin blocks.
log_level            = "DEBUG"
enable_debug         = true
disable_update_check = true

server {
  enabled          = true
  bootstrap_expect = 1
  num_schedulers   = 1
}
