// Command image builds images from Dockerfiles without a container engine, if their last stage only
// copies files and sets the configuration. It adds the image to an OCI layout. The same files always
// give the same bytes. Earlier stages are not run: with --stages DIR, COPY --from reads
// DIR/ARCH/STAGE, or DIR/ARCH for a stage without such a folder.
//
//	image [-f Dockerfile] [--target STAGE] [--build-arg KEY=VALUE]... [--platform OS/ARCH[,OS/ARCH]...] -t REF -o LAYOUT CONTEXT
//
// The layout is a directory. `tar -C LAYOUT -cf FILE .` turns it into an archive for `ctr images
// import`. The image named in a FROM is looked up in the same layout.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

// request is the parsed command line.
type request struct {
	dockerfile string
	target     string
	context    string
	stages     string
	ref        string
	layout     string
	args       map[string]string
	platforms  []v1.Platform
}

func run(arguments []string) error {
	r, err := parse(arguments)
	if err != nil {
		return err
	}
	store, err := openStore(r.layout)
	if err != nil {
		return err
	}
	images := make([]v1.Image, len(r.platforms))
	for i, platform := range r.platforms {
		images[i], err = build(r, store, platform)
		if err != nil {
			return fmt.Errorf("build %s for %s: %w", r.dockerfile, platform, err)
		}
	}
	return store.put(r.ref, r.platforms, images)
}

func parse(arguments []string) (request, error) {
	r := request{args: map[string]string{}}
	platforms := "linux/" + runtime.GOARCH
	f := flag.NewFlagSet("image", flag.ContinueOnError)
	f.StringVar(&r.dockerfile, "f", "Dockerfile", "the `file` to build")
	f.StringVar(&r.target, "target", "", "the `stage` to build (default: the last)")
	f.StringVar(&r.stages, "stages", "", "the `folder` with the files of earlier stages, in one folder for each architecture")
	f.StringVar(&r.ref, "t", "", "the image's `name`")
	f.StringVar(&r.layout, "o", "", "the OCI layout, a `folder`; made if it is not there")
	f.StringVar(&platforms, "platform", platforms, "`OS/ARCH`; several, with commas, make one image for all of them")
	f.Func("build-arg", "a `KEY=VALUE`; repeat it", func(s string) error {
		key, value, ok := strings.Cut(s, "=")
		if !ok {
			return errors.New("no = in it")
		}
		r.args[key] = value
		return nil
	})
	if err := f.Parse(arguments); err != nil {
		return r, err
	}
	if f.NArg() != 1 || r.ref == "" || r.layout == "" {
		return r, errors.New("give -t REF, -o LAYOUT and one CONTEXT")
	}
	r.context = f.Arg(0)
	for name := range strings.SplitSeq(platforms, ",") {
		platform, err := v1.ParsePlatform(name)
		if err != nil {
			return r, err
		}
		r.platforms = append(r.platforms, *platform)
	}
	return r, nil
}
