// A Velero object store plugin that keeps objects as files, so that the lab's two regions can share
// their backups through one folder. A bucket is a folder under the "root" of the location's config.
package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sirupsen/logrus"
	"github.com/vmware-tanzu/velero/pkg/plugin/framework"
)

type folderStore struct {
	root string
}

func (s *folderStore) Init(config map[string]string) error {
	s.root = config["root"]
	if !filepath.IsAbs(s.root) {
		return fmt.Errorf("config.root must be an absolute path, not %q", s.root)
	}
	return nil
}

// path returns the file of an object. A missing bucket is an error, as it is in a real store.
func (s *folderStore) path(bucket, key string) (string, error) {
	if !filepath.IsLocal(bucket) || (key != "" && !filepath.IsLocal(key)) {
		return "", fmt.Errorf("%s/%s is outside the store", bucket, key)
	}
	if _, err := os.Stat(filepath.Join(s.root, bucket)); err != nil {
		return "", fmt.Errorf("bucket %s is not available: %w", bucket, err)
	}
	return filepath.Join(s.root, bucket, key), nil
}

// PutObject renames a finished file into the bucket: the other region never reads half an object.
func (s *folderStore) PutObject(bucket, key string, body io.Reader) error {
	path, err := s.path(bucket, key)
	if err != nil {
		return err
	}
	upload, err := os.CreateTemp(s.root, ".upload-")
	if err != nil {
		return err
	}
	defer os.Remove(upload.Name())
	_, err = io.Copy(upload, body)
	if err = errors.Join(err, upload.Close(), os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}
	return os.Rename(upload.Name(), path)
}

func (s *folderStore) ObjectExists(bucket, key string) (bool, error) {
	path, err := s.path(bucket, key)
	if err != nil {
		return false, err
	}
	if _, err = os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (s *folderStore) GetObject(bucket, key string) (io.ReadCloser, error) {
	path, err := s.path(bucket, key)
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

func (s *folderStore) ListObjects(bucket, prefix string) ([]string, error) {
	folder, err := s.path(bucket, "")
	if err != nil {
		return nil, err
	}
	var keys []string
	err = fs.WalkDir(os.DirFS(folder), ".", func(key string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
		return err
	})
	return keys, err
}

func (s *folderStore) ListCommonPrefixes(bucket, prefix, delimiter string) ([]string, error) {
	keys, err := s.ListObjects(bucket, prefix)
	var prefixes []string
	for _, key := range keys {
		if name, _, found := strings.Cut(key[len(prefix):], delimiter); found {
			prefixes = append(prefixes, prefix+name+delimiter)
		}
	}
	slices.Sort(prefixes)
	return slices.Compact(prefixes), err
}

func (s *folderStore) DeleteObject(bucket, key string) error {
	path, err := s.path(bucket, key)
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func (s *folderStore) CreateSignedURL(_, _ string, _ time.Duration) (string, error) {
	return "", errors.New("the lab's store has no download URLs: read the files in its folder")
}

func main() {
	framework.NewServer().
		RegisterObjectStore("farshore.test/folder", func(logrus.FieldLogger) (any, error) {
			return &folderStore{}, nil
		}).
		Serve()
}
