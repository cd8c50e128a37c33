package planhash

import (
	"path/filepath"
	"strings"
)

// volumeLink is the link through which the kubelet publishes the files of a ConfigMap or a Secret. It leads to a
// hidden folder beside it, whose name is a time, such as ..2026_01_02_15_04_05.123456789, and so differs in each pod.
const volumeLink = "..data"

// withoutVolumeTime returns the name of the file at path, with [volumeLink] in place of the folder that it leads to.
func withoutVolumeTime(name, path string) string {
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if isVolumeFolder(dir) {
			name = strings.Replace(name, filepath.Base(dir)+"/", volumeLink+"/", 1)
		}
	}
	return name
}

func isVolumeFolder(dir string) bool {
	parent, name := filepath.Split(dir)
	if !strings.HasPrefix(name, "..") {
		return false
	}
	target, err := filepath.EvalSymlinks(filepath.Join(parent, volumeLink))
	return err == nil && filepath.Base(target) == name
}

// publishedIn returns the folder of the file at path. For a file in the hidden, timestamped folder of a ConfigMap or
// Secret volume, it returns the mount point, where a user sees the file.
func publishedIn(path string) string {
	dir := filepath.Dir(path)
	if isVolumeFolder(dir) {
		return filepath.Dir(dir)
	}
	return dir
}
