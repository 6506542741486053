// A plugin for the tests, on the real go-plugin library: the task driver "shell", or with the argument "device" a
// device plugin. Its config can switch on quirks, which stand for what other plugins do.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
)

var config struct {
	Shell  string   `codec:"shell"`
	Dir    string   `codec:"dir"`
	Quirks []string `codec:"quirks"`
}

// The number of cores that the host described.
var cores int

func quirk(name string) bool { return slices.Contains(config.Quirks, name) }

type server struct {
	plugin.NetRPCUnsupportedPlugin
}

func (server) GRPCClient(context.Context, *plugin.GRPCBroker, *grpc.ClientConn) (any, error) {
	return nil, errors.New("this is only a server")
}

func (server) GRPCServer(_ *plugin.GRPCBroker, s *grpc.Server) error {
	kind, name, file, handlers := 2, "shell", "driver", driverHandlers
	if slices.Contains(os.Args, "device") {
		kind, name, file, handlers = 3, "dongles", "device", deviceHandlers
	}
	files := compile("shared", "base", file)
	register(s, files[1], map[string]handler{
		"PluginInfo": reply(object{"type": kind, "name": name, "version": "v1.0.0", "apiVersions": []string{"v0.1.0"}}),
		"ConfigSchema": reply(schema(object{
			"shell":  object{"default": object{"primary": attr("shell", "string", false), "default": object{"literal": object{"value": `"/bin/sh"`}}}},
			"dir":    attr("dir", "string", false),
			"quirks": attr("quirks", "list(string)", false),
		})),
		"SetConfig": setConfig,
	})
	register(s, files[2], handlers)
	return nil
}

func schema(attributes object) object {
	return object{"spec": object{"object": object{"attributes": attributes}}}
}

func attr(name, kind string, required bool) object {
	return object{"attr": object{"name": name, "type": kind, "required": required}}
}

func unpack(data []byte, into any) error {
	return codec.NewDecoderBytes(data, &codec.MsgpackHandle{}).Decode(into)
}

func setConfig(c *call) error {
	// More than a pipe holds: this blocks unless the host reads the stdio stream.
	fmt.Println(strings.Repeat(" ", 1<<18))
	cores = len(c.Agent.Driver.Topology.Cores)
	if err := unpack(c.Msgpack, &config); err != nil {
		return err
	}
	if quirk("panic") {
		panic("as configured")
	}
	if _, err := os.Stat(config.Shell); err != nil {
		return err
	}
	return c.send(object{})
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "shim" {
		shim(run{Dir: os.Args[2], Cgroup: os.Args[3]}, os.Args[4:])
		return
	}
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig: plugin.HandshakeConfig{
			ProtocolVersion:  2,
			MagicCookieKey:   "NOMAD_PLUGIN_MAGIC_COOKIE",
			MagicCookieValue: "e4327c2e01eabfd75a8a67adb114fb34a757d57eee7728d857a8cec6e91a7255",
		},
		Plugins:    plugin.PluginSet{"test": server{}},
		GRPCServer: plugin.DefaultGRPCServer,
	})
}
