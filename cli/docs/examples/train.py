"""Checks the set-up of a training: every worker reports its GPU to rank 0. Replace it with your own script."""

import socket
import time
from os import environ

master = (environ["MASTER_ADDR"], int(environ["MASTER_PORT"]))
workers = int(environ["WORLD_SIZE"])
gpu = environ["CUDA_VISIBLE_DEVICES"]

if environ["RANK"] == "0":
    server = socket.create_server(master)
    gpus = {gpu} | {server.accept()[0].makefile().read() for _ in range(workers - 1)}
    print(f"{workers} workers on {len(gpus)} GPUs")
else:
    while True:
        try:
            with socket.create_connection(master) as connection:
                connection.sendall(gpu.encode())
            break
        except ConnectionRefusedError:
            time.sleep(0.5)
