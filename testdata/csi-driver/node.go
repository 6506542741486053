package main

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
)

func (d *driver) NodeGetInfo(_ context.Context, _ *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: *nodeID, AccessibleTopology: &csi.Topology{Segments: map[string]string{"node": *nodeID}}}, nil
}

func (d *driver) NodeGetCapabilities(_ context.Context, _ *csi.NodeGetCapabilitiesRequest) (*csi.NodeGetCapabilitiesResponse, error) {
	if *bare {
		return &csi.NodeGetCapabilitiesResponse{}, nil
	}
	call := func(kind csi.NodeServiceCapability_RPC_Type) *csi.NodeServiceCapability {
		return &csi.NodeServiceCapability{Type: &csi.NodeServiceCapability_Rpc{Rpc: &csi.NodeServiceCapability_RPC{Type: kind}}}
	}
	return &csi.NodeGetCapabilitiesResponse{Capabilities: []*csi.NodeServiceCapability{
		call(csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME), call(csi.NodeServiceCapability_RPC_EXPAND_VOLUME),
	}}, nil
}

func (d *driver) NodeStageVolume(_ context.Context, r *csi.NodeStageVolumeRequest) (*csi.NodeStageVolumeResponse, error) {
	v, mount := d.volume(r.VolumeId), r.VolumeCapability.GetMount()
	_, attached := v.Attached[*nodeID]
	rule(attached && r.PublishContext["node"] == *nodeID, "staged while not attached")
	rule(exists(r.StagingTargetPath), "the staging directory is missing")
	if mount != nil && !isMounted(r.StagingTargetPath) {
		if v.Loop {
			check(syscall.Mount(v.Device, r.StagingTargetPath, cmp.Or(mount.FsType, "ext4"), 0, ""))
		} else {
			check(syscall.Mount(path("volumes", r.VolumeId), r.StagingTargetPath, "", syscall.MS_BIND, ""))
		}
		check(os.Chmod(r.StagingTargetPath, 0o777))
	}
	v.Staged[here(r.StagingTargetPath)] = true
	return &csi.NodeStageVolumeResponse{}, nil
}

func (d *driver) NodePublishVolume(_ context.Context, r *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	v, source := d.volume(r.VolumeId), cmp.Or(r.StagingTargetPath, path("volumes", r.VolumeId))
	rule(*bare || v.Staged[here(source)], "published while not staged")
	rule(exists(filepath.Dir(r.TargetPath)), "the parent of the target is missing")
	if !v.Targets[here(r.TargetPath)] {
		rule(!exists(r.TargetPath), "the orchestrator created the target")
	}
	if !isMounted(r.TargetPath) {
		if r.VolumeCapability.GetBlock() != nil {
			source = v.Device
			check(os.WriteFile(r.TargetPath, nil, 0o600))
		} else {
			check(os.MkdirAll(r.TargetPath, 0o755))
		}
		flags := uintptr(syscall.MS_BIND)
		if r.Readonly {
			flags |= syscall.MS_RDONLY
		}
		if slices.Contains(r.VolumeCapability.GetMount().GetMountFlags(), "noatime") {
			flags |= syscall.MS_NOATIME
		}
		check(syscall.Mount(source, r.TargetPath, "", syscall.MS_BIND, ""))
		check(syscall.Mount("", r.TargetPath, "", flags|syscall.MS_REMOUNT, ""))
	}
	v.Targets[here(r.TargetPath)] = true
	return &csi.NodePublishVolumeResponse{}, nil
}

func (d *driver) NodeUnpublishVolume(_ context.Context, r *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	delete(d.volume(r.VolumeId).Targets, here(r.TargetPath))
	unmount(r.TargetPath)
	if exists(r.TargetPath) {
		check(os.Remove(r.TargetPath))
	}
	return &csi.NodeUnpublishVolumeResponse{}, nil
}

func (d *driver) NodeUnstageVolume(_ context.Context, r *csi.NodeUnstageVolumeRequest) (*csi.NodeUnstageVolumeResponse, error) {
	v := d.volume(r.VolumeId)
	delete(v.Staged, here(r.StagingTargetPath))
	rule(onNode(v.Staged, *nodeID) || !onNode(v.Targets, *nodeID), "unstaged while published")
	unmount(r.StagingTargetPath)
	return &csi.NodeUnstageVolumeResponse{}, nil
}

// NodeExpandVolume grows the device only: growing a mounted ext4 needs a capability that test machines may lack.
func (d *driver) NodeExpandVolume(_ context.Context, r *csi.NodeExpandVolumeRequest) (*csi.NodeExpandVolumeResponse, error) {
	v := d.volume(r.VolumeId)
	rule(v.Targets[here(r.VolumePath)], "expanded while not published")
	if v.Loop {
		run("losetup", "--set-capacity", v.Device)
	}
	return &csi.NodeExpandVolumeResponse{CapacityBytes: v.Size}, nil
}

// here qualifies a path with this node: plugins in containers all see the same paths.
func here(file string) string {
	return *nodeID + ":" + file
}

func onNode(paths map[string]bool, node string) bool {
	for file := range paths {
		if strings.HasPrefix(file, node+":") {
			return true
		}
	}
	return false
}

func isMounted(file string) bool {
	table, err := os.ReadFile("/proc/self/mounts")
	check(err)
	return strings.Contains(string(table), " "+file+" ")
}

func unmount(file string) {
	if isMounted(file) {
		check(syscall.Unmount(file, 0))
	}
}
