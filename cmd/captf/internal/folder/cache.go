package folder

import "sync"

// Cache has what several root modules of a repository share, so that the work for each does not grow with the
// repository. It does not notice later changes. The zero value is ready, and is safe for concurrent use.
type Cache struct {
	indexes      once[string, index]     // by the top of the repository
	limits       once[limitKey, string]  // the results of repo.Limit
	contents     once[string, string]    // the digests of files
	surroundings once[[2]string, string] // the digests of all tracked files, by the repository and a folder of it
}

// once computes the value of each key a single time.
type once[K comparable, V any] struct {
	mu     sync.Mutex
	values map[K]func() (V, error)
}

func (o *once[K, V]) get(key K, compute func() (V, error)) (V, error) {
	o.mu.Lock()
	if o.values == nil {
		o.values = map[K]func() (V, error){}
	}
	if o.values[key] == nil {
		o.values[key] = sync.OnceValues(compute)
	}
	value := o.values[key]
	o.mu.Unlock()
	return value()
}
