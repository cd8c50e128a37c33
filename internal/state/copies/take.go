package copies

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// State is a state as it was read from its Secrets.
type State struct {
	Object naming.Object
	Source state.Source
	// Owners are the owner references of the state's first Secret.
	Owners []metav1.OwnerReference
	// Mislabelled is not nil if one of the state's Secrets has lost its labels, and is therefore missing from Source.
	Mislabelled error
}

// Take backs up a state. The result made is false if a complete backup of that state already exists.
func (s Store) Take(ctx context.Context, from State) (set Set, made bool, err error) {
	set, made, err = s.take(ctx, from)
	if err != nil {
		return Set{}, false, fmt.Errorf("back up the state of %s: %w", from.Object, err)
	}
	return set, made, nil
}

func (s Store) take(ctx context.Context, from State) (set Set, made bool, err error) {
	c, err := s.newCopy(from)
	if err != nil {
		return Set{}, false, err
	}
	// There may be a backup of another state with this serial: a restore can set the serial back.
	for _, name := range []string{
		naming.BackupSecret(c.suffix, c.set.Serial, 0), naming.OtherBackupSecret(c.suffix, c.set.Serial, c.set.Digest, 0),
	} {
		c.set.Name = name
		if made, err = s.store(ctx, &c); !errors.Is(err, errOther) {
			break
		}
	}
	return c.set, made, err
}

// copied is a backup that is about to be written.
type copied struct {
	suffix string
	set    Set
	labels map[string]string
	data   [][]byte
}

func (s Store) newCopy(from State) (copied, error) {
	if from.Mislabelled != nil {
		return copied{}, from.Mislabelled
	}
	source := from.Source
	ordered, err := source.Ordered()
	if err != nil {
		return copied{}, err
	}
	digest, sum, err := read(source)
	if err != nil && !errors.Is(err, state.Encrypted) {
		return copied{}, err
	}
	c := copied{suffix: source.Suffix, set: Set{
		Origin: Backup, Serial: sum.Serial, Lineage: sum.Lineage, Digest: digest, InputsHash: sum.InputsHash, Time: s.now().UTC(),
	}}
	if c.labels, err = naming.Labels(from.Object); err != nil {
		return copied{}, err
	}
	c.set.Cluster = c.labels[naming.LabelCluster]
	maps.Copy(c.labels, map[string]string{naming.LabelBackup: "true", naming.LabelCopySuffix: c.suffix})
	for _, owner := range from.Owners {
		c.set.Owners = append(c.set.Owners, string(owner.UID))
	}
	// Leave out chunks that were left behind when the state shrank.
	for _, chunk := range ordered {
		if c.set.Size >= sum.CompressedSize {
			break
		}
		c.data = append(c.data, chunk.Data)
		c.set.there = append(c.set.there, c.set.Parts)
		c.set.Parts++
		c.set.Size += int64(len(chunk.Data))
	}
	return c, nil
}

var (
	// errOther means that a backup of a different state already has the Secret's name.
	errOther = errors.New("it contains another state with this serial")
	// errReplaced means that another writer replaced a part again and again.
	errReplaced = errors.New("others keep writing it: try again in the next pass")
)

// storeTries is how often a part is written before giving up.
const storeTries = 4

// store writes the parts of a backup that do not exist yet. It returns false if all parts existed already. If the first
// part existed, c.set gets the time and the other metadata of the existing backup.
//
// If the same state was once split into more Secrets, the further Secrets may remain. They do not belong to this set,
// but are removed with it.
func (s Store) store(ctx context.Context, c *copied) (made bool, err error) {
	for part := range c.data {
		stored := c.secret(part)
		there, err := s.storePart(ctx, stored)
		if err != nil {
			return false, fmt.Errorf("secret %s: %w", stored.Name, err)
		}
		made = made || there == nil
		if known, ok := parse(c.suffix, there); ok && part == 0 {
			c.set.Time, c.set.InputsHash, c.set.Owners = known.set.Time, known.set.InputsHash, known.set.Owners
			c.set.Forgotten = known.set.Forgotten
		}
	}
	return made, nil
}

// storePart creates the Secret of one part of a backup. If an identical Secret exists, it returns that Secret. If the
// existing Secret is of the same state, but split differently, it replaces it. If it is of another state, the error is
// errOther.
func (s Store) storePart(ctx context.Context, part *secret.Secret) (there *secret.Secret, err error) {
	for range storeTries {
		there, err = s.Secrets.Get(ctx, part.Name)
		switch {
		case absent.Is(err):
			err = s.Secrets.Create(ctx, part)
			if apierrors.IsAlreadyExists(err) {
				continue
			}
			return nil, err
		case err != nil:
			return nil, err
		case there.Annotations[naming.AnnotationDigest] != part.Annotations[naming.AnnotationDigest]:
			return nil, errOther
		case there.Annotations[naming.AnnotationParts] == part.Annotations[naming.AnnotationParts] &&
			bytes.Equal(there.Data[state.DataKey], part.Data[state.DataKey]):
			return there, nil
		}
		err = s.Secrets.Delete(ctx, there.Name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &there.UID, ResourceVersion: &there.ResourceVersion}})
		if err != nil && !absent.Is(err) && !apierrors.IsConflict(err) {
			return nil, err
		}
	}
	return nil, errReplaced
}

func (c copied) secret(part int) *secret.Secret {
	immutable := true
	stored := &secret.Secret{
		Name: naming.Part(c.set.Name, part), Labels: c.labels,
		Annotations: map[string]string{
			naming.AnnotationSerial: strconv.FormatUint(c.set.Serial, 10), naming.AnnotationLineage: c.set.Lineage,
			naming.AnnotationDigest: c.set.Digest, naming.AnnotationParts: strconv.Itoa(c.set.Parts),
			naming.AnnotationBackedUpAt: c.set.Time.Format(time.RFC3339Nano),
		},
		Immutable: &immutable,
		Data:      map[string][]byte{state.DataKey: c.data[part]},
	}
	if c.set.InputsHash != "" {
		stored.Annotations[state.AnnotationInputsHash] = c.set.InputsHash
	}
	if len(c.set.Owners) > 0 {
		stored.Annotations[naming.AnnotationOwners] = strings.Join(c.set.Owners, " ")
	}
	return stored
}
