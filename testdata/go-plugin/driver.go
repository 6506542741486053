// The driver "shell". A process knows only the tasks that it has started or recovered.

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoregistry"
)

var (
	runs        sync.Map
	events      = make(chan object, 1000)
	initialized bool
)

var driverHandlers = map[string]handler{
	"Init": func(c *call) error {
		initialized = true
		return c.send(object{})
	},
	"TaskConfigSchema": reply(schema(object{"script": attr("script", "string", true), "shell": attr("shell", "string", false)})),
	"Capabilities": func(c *call) error {
		return c.send(object{"capabilities": object{
			"sendSignals": true, "exec": true, "fsIsolation": 100, "networkModes": []int{0, 1},
			"mustCreateNetwork": quirk("networks"), "remoteTasks": quirk("remote"), "dynamicWorkloadUsers": quirk("users"),
		}})
	},
	"Fingerprint": func(c *call) error {
		return c.repeat(func() object {
			return object{"health": 2, "description": "Healthy", "attributes": object{
				"driver.shell.pid":         object{"int": os.Getpid()},
				"driver.shell.cores":       object{"int": cores},
				"driver.shell.initialized": object{"flag": initialized},
			}}
		})
	},
	"TaskEvents": func(c *call) error {
		for {
			if err := c.send(<-events); err != nil {
				return err
			}
		}
	},
	"StartTask": startTask,
	"RecoverTask": func(c *call) error {
		var r run
		if quirk("forgetful") || c.Handle.Seal != c.Id || json.Unmarshal(c.Handle.State, &r) != nil {
			return errors.New("invalid handle")
		}
		runs.Store(c.Id, r)
		return c.send(object{})
	},
	"WaitTask": ofTask(func(c *call, r run) error {
		return c.send(object{"result": r.await(c.stream.Context(), "exit")})
	}),
	"InspectTask": ofTask(func(c *call, r run) error {
		const running, exited = 1, 2
		if _, err := os.Stat(r.Dir + "/exit"); err != nil {
			return c.send(object{"task": object{"state": running}})
		}
		return c.send(object{"task": object{"state": exited}})
	}),
	"StopTask": ofTask(func(c *call, r run) error {
		if timeout := must(time.ParseDuration(c.Timeout)); timeout > 0 {
			r.signal(unix.SignalNum(cmp.Or(c.Signal, "SIGINT")))
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			r.await(ctx, "exit")
		}
		r.signal(syscall.SIGKILL)
		return c.send(object{})
	}),
	"DestroyTask": ofTask(func(c *call, r run) error {
		if c.Force {
			r.signal(syscall.SIGKILL)
		}
		r.await(c.stream.Context(), "exit")
		runs.Delete(c.Id)
		return errors.Join(os.RemoveAll(r.Dir), c.send(object{}))
	}),
	"SignalTask": ofTask(func(c *call, r run) error {
		r.signal(unix.SignalNum(c.Signal))
		return c.send(object{})
	}),
	"TaskStats": ofTask(func(c *call, r run) error {
		return c.repeat(func() object {
			return object{"stats": object{"total": object{"cpu": object{"percent": 25}, "memory": object{"usage": 1 << 20}}}}
		})
	}),
	"ExecTask":          ofTask(execTask),
	"ExecTaskStreaming": ofTask(execStreaming),
	// An empty file stands for the namespace: no task enters it.
	"CreateNetwork": func(c *call) error {
		path := filepath.Join(config.Dir, "netns-"+c.Id)
		check(os.WriteFile(path, nil, 0o600))
		return c.send(object{"created": true, "network": object{"mode": 1, "path": path, "labels": object{"host": c.Hostname}}})
	},
	"DestroyNetwork": func(c *call) error { return errors.Join(os.Remove(c.Network.Path), c.send(object{})) },
}

func ofTask(handle func(*call, run) error) handler {
	return func(c *call) error {
		if r, ok := runs.Load(cmp.Or(c.Id, c.Setup.Id)); ok {
			return handle(c, r.(run))
		}
		return errors.New("task not found")
	}
}

func startTask(c *call) error {
	if quirk("busy") {
		kind := must(protoregistry.GlobalFiles.FindFileByPath("proto/shared.proto")).Messages().ByName("RecoverableError")
		return must(status.New(codes.FailedPrecondition, "try later").WithDetails(build(kind, object{"recoverable": true}))).Err()
	}
	var task struct {
		Id, Name, AllocId, AllocDir, Stdout, Stderr string
		Msgpack                                     []byte
		Env                                         map[string]string
		Resources                                   struct{ Linux struct{ Cgroup string } }
	}
	var block struct {
		Script string `codec:"script"`
		Shell  string `codec:"shell"`
	}
	check(json.Unmarshal(c.Task, &task))
	check(unpack(task.Msgpack, &block))
	shell, err := exec.LookPath(cmp.Or(block.Shell, config.Shell))
	if err == nil {
		_, err = os.Stat(task.Resources.Linux.Cgroup)
	}
	if err != nil {
		return c.send(object{"result": 2, "error": err.Error()})
	}
	// TASK lets tests see what the plugin was told.
	r := run{Dir: filepath.Join(task.AllocDir, task.Name, "run"), Cgroup: task.Resources.Linux.Cgroup, Env: []string{"TASK=" + string(c.Task)}}
	for key, value := range task.Env {
		r.Env = append(r.Env, key+"="+value)
	}
	check(errors.Join(os.RemoveAll(r.Dir), os.Mkdir(r.Dir, 0o700)))
	stdout, stderr := must(os.OpenFile(task.Stdout, os.O_WRONLY, 0)), must(os.OpenFile(task.Stderr, os.O_WRONLY, 0))
	defer stdout.Close()
	defer stderr.Close()
	cmd := exec.Command(must(os.Executable()), "shim", r.Dir, r.Cgroup, shell, "-c", block.Script)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = r.Env, stdout, stderr, &syscall.SysProcAttr{Setsid: true}
	check(cmd.Start())
	running, exited := context.WithCancel(context.Background())
	go func() { cmd.Wait(); exited() }()
	r.await(running, "pid")
	runs.Store(task.Id, r)
	events <- object{"id": task.Id, "allocId": task.AllocId, "name": task.Name, "message": "Running " + shell}
	if quirk("slow") {
		<-c.stream.Context().Done()
	}
	return c.send(object{"handle": object{"version": 1, "task": c.Task, "state": must(json.Marshal(r)), "seal": task.Id}})
}
