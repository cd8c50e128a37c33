// Package image checks a module image against the image contract (docs/reference/inputs.md) without a
// container engine: where its files are and who may read them, which user it runs as, its labels,
// and whether its provider mirror has every provider that the module needs.
//
// A controller does not need this package. It is for command lines such as captf.
//
// [Open] reads an image from a registry, an archive or a directory; [Image.Check] finds what is
// wrong with it.
package image

// Labels of a module image.
const (
	LabelContract = "captf.io/contract" // the version of the contract, see Contract
	LabelRuntime  = "captf.io/runtime"  // OpenTofu or Terraform

	// Contract is the version of the image contract that this package implements.
	Contract = "1"
)
