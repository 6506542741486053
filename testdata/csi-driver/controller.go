package main

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
)

func (d *driver) ControllerGetCapabilities(_ context.Context, _ *csi.ControllerGetCapabilitiesRequest) (*csi.ControllerGetCapabilitiesResponse, error) {
	response := &csi.ControllerGetCapabilitiesResponse{}
	for _, name := range []string{"CREATE_DELETE_VOLUME", "PUBLISH_UNPUBLISH_VOLUME", "LIST_VOLUMES", "CREATE_DELETE_SNAPSHOT",
		"LIST_SNAPSHOTS", "CLONE_VOLUME", "PUBLISH_READONLY", "EXPAND_VOLUME", "LIST_VOLUMES_PUBLISHED_NODES"} {
		kind := csi.ControllerServiceCapability_RPC_Type(csi.ControllerServiceCapability_RPC_Type_value[name])
		call := &csi.ControllerServiceCapability_Rpc{Rpc: &csi.ControllerServiceCapability_RPC{Type: kind}}
		response.Capabilities = append(response.Capabilities, &csi.ControllerServiceCapability{Type: call})
	}
	return response, nil
}

func (d *driver) CreateVolume(_ context.Context, r *csi.CreateVolumeRequest) (*csi.CreateVolumeResponse, error) {
	id, size := makeID("vol-", r.Name), cmp.Or(r.CapacityRange.GetRequiredBytes(), 16<<20)
	if d.Volumes[id] == nil {
		d.Volumes[id] = newVolume(size, r.Parameters["backing"] == "loop")
		d.fill(id, r.VolumeContentSource, r.VolumeCapabilities[0])
	}
	require(d.Volumes[id].Size == size, codes.AlreadyExists, "the volume has another size")
	return &csi.CreateVolumeResponse{Volume: &csi.Volume{
		VolumeId: id, CapacityBytes: size, VolumeContext: map[string]string{"origin": "created"},
		ContentSource: r.VolumeContentSource, AccessibleTopology: r.AccessibilityRequirements.GetRequisite(),
	}}, nil
}

// fill gives a new volume its content.
func (d *driver) fill(id string, source *csi.VolumeContentSource, capability *csi.VolumeCapability) {
	file := path("volumes", id)
	switch v := d.Volumes[id]; {
	case source.GetVolume() != nil:
		d.volume(source.GetVolume().VolumeId)
		run("cp", "-a", path("volumes", source.GetVolume().VolumeId), file)
	case source != nil:
		require(d.Snapshots[source.GetSnapshot().GetSnapshotId()] != nil, codes.NotFound, "no such snapshot")
		run("cp", "-a", path("snapshots", source.GetSnapshot().SnapshotId), file)
	case v.Loop:
		check(os.WriteFile(file, nil, 0o600))
		check(os.Truncate(file, v.Size))
		if capability.GetBlock() == nil {
			run("mkfs.ext4", "-q", file)
		}
	default:
		check(os.Mkdir(file, 0o777))
	}
}

func (d *driver) DeleteVolume(_ context.Context, r *csi.DeleteVolumeRequest) (*csi.DeleteVolumeResponse, error) {
	if v := d.Volumes[r.VolumeId]; v != nil {
		rule(len(v.Attached) == 0, "deleted while attached")
		check(os.RemoveAll(path("volumes", r.VolumeId)))
		delete(d.Volumes, r.VolumeId)
	}
	return &csi.DeleteVolumeResponse{}, nil
}

func (d *driver) ValidateVolumeCapabilities(_ context.Context, r *csi.ValidateVolumeCapabilitiesRequest) (*csi.ValidateVolumeCapabilitiesResponse, error) {
	isBlock := func(capability *csi.VolumeCapability) bool { return capability.GetBlock() != nil }
	if !d.volume(r.VolumeId).Loop && slices.ContainsFunc(r.VolumeCapabilities, isBlock) {
		return &csi.ValidateVolumeCapabilitiesResponse{Message: "a directory is not a block device"}, nil
	}
	confirmed := &csi.ValidateVolumeCapabilitiesResponse_Confirmed{VolumeCapabilities: r.VolumeCapabilities}
	return &csi.ValidateVolumeCapabilitiesResponse{Confirmed: confirmed}, nil
}

func (d *driver) ControllerPublishVolume(_ context.Context, r *csi.ControllerPublishVolumeRequest) (*csi.ControllerPublishVolumeResponse, error) {
	v := d.volume(r.VolumeId)
	require(d.Nodes[r.NodeId], codes.NotFound, "no node "+r.NodeId)
	readonly, attached := v.Attached[r.NodeId]
	require(!attached || readonly == r.Readonly, codes.AlreadyExists, "attached in another mode")
	single := r.VolumeCapability.AccessMode.GetMode() <= csi.VolumeCapability_AccessMode_SINGLE_NODE_READER_ONLY
	rule(attached || !single || len(v.Attached) == 0, "attached to two nodes")
	if v.Loop && v.Device == "" {
		v.Device = run("losetup", "--find", "--show", path("volumes", r.VolumeId))
	}
	v.Attached[r.NodeId] = r.Readonly
	return &csi.ControllerPublishVolumeResponse{PublishContext: map[string]string{"node": r.NodeId}}, nil
}

func (d *driver) ControllerUnpublishVolume(_ context.Context, r *csi.ControllerUnpublishVolumeRequest) (*csi.ControllerUnpublishVolumeResponse, error) {
	if v := d.Volumes[r.VolumeId]; v != nil {
		// A test says that a node is dead by creating this file.
		rule(!onNode(v.Staged, r.NodeId) || exists(path("dead-"+r.NodeId)), "detached while staged")
		delete(v.Attached, r.NodeId)
		if len(v.Attached) == 0 && v.Device != "" {
			run("losetup", "--detach", v.Device)
			v.Device = ""
		}
	}
	return &csi.ControllerUnpublishVolumeResponse{}, nil
}

func (d *driver) ControllerExpandVolume(_ context.Context, r *csi.ControllerExpandVolumeRequest) (*csi.ControllerExpandVolumeResponse, error) {
	v := d.volume(r.VolumeId)
	rule(!*offline || len(v.Attached) == 0, "expanded while attached")
	v.Size = max(v.Size, r.CapacityRange.RequiredBytes)
	if v.Loop {
		check(os.Truncate(path("volumes", r.VolumeId), v.Size))
	}
	return &csi.ControllerExpandVolumeResponse{CapacityBytes: v.Size, NodeExpansionRequired: v.Loop}, nil
}

func (d *driver) ListVolumes(_ context.Context, r *csi.ListVolumesRequest) (*csi.ListVolumesResponse, error) {
	ids, next := page(d.Volumes, r.StartingToken, r.MaxEntries)
	response := &csi.ListVolumesResponse{NextToken: next}
	for _, id := range ids {
		response.Entries = append(response.Entries, &csi.ListVolumesResponse_Entry{
			Volume: &csi.Volume{VolumeId: id, CapacityBytes: d.Volumes[id].Size},
			Status: &csi.ListVolumesResponse_VolumeStatus{PublishedNodeIds: slices.Sorted(maps.Keys(d.Volumes[id].Attached))},
		})
	}
	return response, nil
}

// page returns the sorted ids from the token on, and the token of the next page.
func page[T any](all map[string]T, token string, limit int32) ([]string, string) {
	ids := slices.Sorted(maps.Keys(all))
	start, found := slices.BinarySearch(ids, token)
	require(found || token == "", codes.Aborted, "bad token")
	if ids = ids[start:]; limit > 0 && len(ids) > int(limit) {
		return ids[:limit], ids[limit]
	}
	return ids, ""
}

// makeID keeps an id within the 128 bytes of the specification.
func makeID(prefix, name string) string {
	return prefix + name[:min(len(name), 120)]
}
