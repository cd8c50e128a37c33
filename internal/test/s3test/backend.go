package s3test

import "fmt"

// Backend returns the block of a backend that keeps its state and its lock under key, in the bucket "states".
func Backend(endpoint, key string) string {
	return fmt.Sprintf(`backend "s3" {
  bucket                      = "states"
  key                         = %q
  region                      = "us-east-1"
  endpoints                   = { s3 = %q }
  use_lockfile                = true
  use_path_style              = true
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_region_validation      = true
  skip_requesting_account_id  = true
  skip_s3_checksum            = true
}`, key, endpoint)
}
