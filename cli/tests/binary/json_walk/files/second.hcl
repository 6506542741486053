name     = "second"
data_dir = "{DIR}/second"
log_file = "{DIR}/second.log"

ports {
  http = {PORT2}
  rpc  = {PORT3}
}
