// The device plugin: every file in the configured directory is a device.

package main

import (
	"os"
	"path/filepath"
	"strings"
)

func group(fields object) object {
	fields["vendor"], fields["type"], fields["name"] = "acme", "dongle", "d1"
	return object{"groups": []object{fields}}
}

var deviceHandlers = map[string]handler{
	"Fingerprint": func(c *call) error {
		return c.repeat(func() object {
			var instances []object
			for _, file := range must(os.ReadDir(config.Dir)) {
				instances = append(instances, object{"id": file.Name(), "healthy": true})
			}
			return group(object{"instances": instances, "attributes": object{"memory": object{"int": 2, "unit": "GiB"}}})
		})
	},
	"Stats": func(c *call) error {
		return c.repeat(func() object {
			instances := object{}
			for _, file := range must(os.ReadDir(config.Dir)) {
				instances[file.Name()] = object{"summary": object{"numerator": 0, "unit": "%"}}
			}
			return group(object{"instances": instances})
		})
	},
	"Reserve": func(c *call) error {
		var mounts []object
		for _, id := range c.Ids {
			path := filepath.Join(config.Dir, id)
			if _, err := os.Stat(path); err != nil {
				return err
			}
			mounts = append(mounts, object{"hostPath": path, "taskPath": "/dongles/" + id, "readOnly": true})
		}
		devices := []object{{"hostPath": "/dev/zero", "taskPath": "/dev/dongle", "permissions": "r"}}
		return c.send(object{"reservation": object{"env": object{"DONGLES": strings.Join(c.Ids, ",")}, "mounts": mounts, "devices": devices}})
	},
}
