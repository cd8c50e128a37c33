package naming

// Paths in a module image and in the runner's container, see docs/reference/inputs.md#the-image-contract.
const (
	RuntimePath   = "/captf/runtime"   // the tofu or terraform executable
	ModulePath    = "/captf/module"    // directory of the module
	ProvidersPath = "/captf/providers" // optional filesystem mirror of providers
	ConfigPath    = "/captf/config"    // mount point of the rendered root
	WorkPath      = "/captf/work"      // writable scratch space
	BinPath       = "/captf/bin"       // where the init container copies the runner
	KeyPath       = "/captf/key"       // mount point of the key for plan hashes
	CachePath     = "/captf/cache"     // mount point of the provider cache
)

// ModuleCall is the name of the module block in the root module that package launch renders.
const ModuleCall = "this"

// ModuleOutput is the name of the output in which a rendered root module passes on all outputs of the called module,
// unless it was told to pass on single ones.
const ModuleOutput = "module"
