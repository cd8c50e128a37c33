package compat

// All that this release has added is under wrap: see the folder of its name.
