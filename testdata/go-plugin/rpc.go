// gRPC services without generated code: the .proto files are compiled at the start, and handlers see messages as JSON.

package main

import (
	"context"
	"embed"
	"encoding/json"
	"io"
	"sync"
	"time"

	"github.com/bufbuild/protocompile"
	"github.com/creack/pty"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"
)

//go:embed proto
var sources embed.FS

type object = map[string]any

// The fields of all requests.
type request struct {
	Id, Signal, Timeout, Hostname string
	Ids, Command                  []string
	Force                         bool
	Msgpack                       []byte
	Task                          json.RawMessage
	Agent                         struct {
		Driver struct{ Topology struct{ Cores []any } }
	}
	Network struct{ Path string }
	Size    *pty.Winsize
	Handle  struct {
		State []byte
		Seal  string
	}
	Setup struct {
		Id      string
		Command []string
		Tty     bool
	}
	Stdin struct {
		Data  []byte
		Close bool
	}
}

// A call with its first request.
type call struct {
	request
	stream  grpc.ServerStream
	method  protoreflect.MethodDescriptor
	sending sync.Mutex
}

type handler func(*call) error

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func compile(names ...string) (files []protoreflect.FileDescriptor) {
	resolver := &protocompile.SourceResolver{Accessor: func(path string) (io.ReadCloser, error) { return sources.Open(path) }}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(resolver)}
	for _, name := range names {
		compiled := must(compiler.Compile(context.Background(), "proto/"+name+".proto"))[0]
		file := must(protodesc.NewFile(protodesc.ToFileDescriptorProto(compiled), protoregistry.GlobalFiles))
		check(protoregistry.GlobalFiles.RegisterFile(file))
		files = append(files, file)
	}
	return files
}

func register(server *grpc.Server, file protoreflect.FileDescriptor, handlers map[string]handler) {
	service := file.Services().Get(0)
	description := grpc.ServiceDesc{ServiceName: string(service.FullName())}
	for name, handle := range handlers {
		serve := func(_ any, stream grpc.ServerStream) (err error) {
			c := &call{stream: stream, method: service.Methods().ByName(protoreflect.Name(name))}
			if c.request, err = c.receive(); err != nil {
				return err
			}
			return handle(c)
		}
		description.Streams = append(description.Streams, grpc.StreamDesc{StreamName: name, Handler: serve, ServerStreams: true, ClientStreams: true})
	}
	server.RegisterService(&description, nil)
}

func (c *call) receive() (r request, err error) {
	message := dynamicpb.NewMessage(c.method.Input())
	if err = c.stream.RecvMsg(message); err == nil {
		err = json.Unmarshal(must(protojson.Marshal(message)), &r)
	}
	return r, err
}

func build(kind protoreflect.MessageDescriptor, fields object) *dynamicpb.Message {
	message := dynamicpb.NewMessage(kind)
	check(protojson.Unmarshal(must(json.Marshal(fields)), message))
	return message
}

func (c *call) send(response object) error {
	c.sending.Lock()
	defer c.sending.Unlock()
	return c.stream.SendMsg(build(c.method.Output(), response))
}

// Sends responses until the host hangs up.
func (c *call) repeat(response func() object) error {
	for {
		if err := c.send(response()); err != nil {
			return err
		}
		time.Sleep(500 * time.Millisecond)
	}
}

func reply(response object) handler {
	return func(c *call) error { return c.send(response) }
}
