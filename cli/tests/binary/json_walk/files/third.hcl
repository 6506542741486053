name     = "third"
data_dir = "{DIR}/third"
log_file = "{DIR}/third.log"

ports {
  http = {PORT4}
  rpc  = {PORT5}
}
