// Command mock is a node plugin on the mock driver of csi-test. It expects the calls for one allocation in their exact
// order, fails most of them at first, and exits on anything unexpected. It prints "done" at the last one.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/kubernetes-csi/csi-test/v5/driver"
	"go.uber.org/mock/gomock"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

type reporter struct{ *log.Logger }

func (r reporter) Errorf(format string, args ...any) { r.Fatalf(format, args...) }

func main() {
	control, all := gomock.NewController(reporter{log.Default()}), gomock.Any()
	identity, node := driver.NewMockIdentityServer(control), driver.NewMockNodeServer(control)
	fail := func(code codes.Code) error { return status.Error(code, "mock") }
	stages := &csi.NodeServiceCapability_RPC{Type: csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME}
	capabilities := []*csi.NodeServiceCapability{{Type: &csi.NodeServiceCapability_Rpc{Rpc: stages}}}

	starting := identity.EXPECT().Probe(all, all).Return(&csi.ProbeResponse{Ready: wrapperspb.Bool(false)}, nil).Times(2)
	identity.EXPECT().Probe(all, all).Return(&csi.ProbeResponse{Ready: wrapperspb.Bool(true)}, nil).AnyTimes()
	gomock.InOrder(
		starting,
		identity.EXPECT().GetPluginInfo(all, all).Return(&csi.GetPluginInfoResponse{Name: "mock"}, nil),
		identity.EXPECT().GetPluginCapabilities(all, all).Return(&csi.GetPluginCapabilitiesResponse{}, nil),
		node.EXPECT().NodeGetCapabilities(all, all).Return(&csi.NodeGetCapabilitiesResponse{Capabilities: capabilities}, nil),
		node.EXPECT().NodeGetInfo(all, all).Return(nil, fail(codes.Unimplemented)),
		node.EXPECT().NodeStageVolume(all, all).Return(nil, fail(codes.Aborted)),
		node.EXPECT().NodeStageVolume(all, all).Return(&csi.NodeStageVolumeResponse{}, nil),
		node.EXPECT().NodePublishVolume(all, all).DoAndReturn(func(_ any, r *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
			// An empty directory would be taken for a mount that is missing.
			return &csi.NodePublishVolumeResponse{}, os.MkdirAll(r.TargetPath+"/content", 0o755)
		}),
		node.EXPECT().NodeUnpublishVolume(all, all).Return(nil, fail(codes.Unavailable)),
		node.EXPECT().NodeUnpublishVolume(all, all).DoAndReturn(func(_ any, r *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
			os.Remove(r.TargetPath + "/content")
			return nil, fail(codes.NotFound)
		}),
		node.EXPECT().NodeUnstageVolume(all, all).Do(func(_, _ any) { fmt.Println("done") }).Return(nil, fail(codes.NotFound)),
	)
	mock := driver.NewMockCSIDriver(&driver.MockCSIDriverServers{Identity: identity, Node: node})
	if err := mock.StartOnAddress("unix", strings.TrimPrefix(os.Getenv("CSI_ENDPOINT"), "unix://")); err != nil {
		log.Fatal(err)
	}
	select {}
}
