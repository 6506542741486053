"""Runs and stops a job with nothing but the client that `cargo xtask nightly openapi` generates.

usage: run_job.py ADDRESS
"""
import sys
import time

from nomadctl_client import Client
from nomadctl_client.api.job import delete_job_by_id, get_job_by_id, get_job_by_id_allocations
from nomadctl_client.api.jobs import put_jobs
from nomadctl_client.models import Job, JobRegisterRequest, Task, TaskGroup

JOB = "generated"
TIMEOUT_SECONDS = 60

# A proxy from the environment could not reach the agent.
client = Client(base_url=sys.argv[1], timeout=TIMEOUT_SECONDS, httpx_args={"trust_env": False})


def call(operation, *args, **kwargs):
    response = operation.sync_detailed(*args, client=client, **kwargs)
    assert response.status_code == 200, f"{operation.__name__}: {response.status_code} {response.content}"
    return response.parsed


def await_allocation(status):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        allocations = call(get_job_by_id_allocations, JOB)
        if [allocation.client_status for allocation in allocations] == [status]:
            print(f"allocation {allocations[0].id} is {status}")
            return
        assert time.monotonic() < deadline, f"no allocation is {status}: {allocations}"
        time.sleep(0.1)


# A driver's configuration is free-form, so it has no model with fields.
task = Task.from_dict({"Config": {"command": "/bin/sleep", "args": ["600"]}})
task.name, task.driver = "sleep", "raw_exec"
job = Job(id=JOB, name=JOB, task_groups=[TaskGroup(name="main", count=1, tasks=[task])])

assert call(put_jobs, body=JobRegisterRequest(job=job)).eval_id
await_allocation("running")
assert call(get_job_by_id, JOB).task_groups[0].tasks[0].driver == "raw_exec"

assert call(delete_job_by_id, JOB).eval_id
await_allocation("complete")
assert call(get_job_by_id, JOB).stop is True
