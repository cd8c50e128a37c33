package relay

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"

	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// settings is the configuration of the http backend that points to the relay. It sets everything that the relay relies
// on, so that no TF_HTTP_* variable can change it.
type settings struct {
	Address       string `json:"address"`
	LockAddress   string `json:"lock_address"`
	UnlockAddress string `json:"unlock_address"`
	UpdateMethod  string `json:"update_method"`
	LockMethod    string `json:"lock_method"`
	UnlockMethod  string `json:"unlock_method"`
	Username      string `json:"username"`
	Password      string `json:"password"`
	RetryMax      int    `json:"retry_max"`
}

// redirect makes the next command use the relay. It sets aside the file in which init has recorded the backend, and
// writes one that names an http backend at the given address.
//
// A runtime uses whatever that file says, as long as its hash is that of the root module's backend block. It does not
// compare the backend types. That is not documented, so a command that fails without a request to the relay is run
// again without the relay. The variables TF_HTTP_* cannot be used instead, because terraform_remote_state reads them
// too.
func redirect(dir *workdir.Dir, address, password string) error {
	recorded, err := os.ReadFile(dir.Configured())
	if err != nil {
		return err
	}
	redirected, err := withHTTPBackend(recorded, settings{
		Address: address, LockAddress: address, UnlockAddress: address,
		UpdateMethod: http.MethodPost, LockMethod: methodLock, UnlockMethod: methodUnlock, Username: "runtime", Password: password,
	})
	if err != nil {
		return err
	}
	return dir.ReplaceConfigured(redirected)
}

func withHTTPBackend(recorded []byte, s settings) ([]byte, error) {
	var file, backend map[string]json.RawMessage
	if json.Unmarshal(recorded, &file) != nil || json.Unmarshal(file["backend"], &backend) != nil || backend["hash"] == nil {
		return nil, errors.New("init has recorded the backend in an unknown form")
	}
	backend["type"] = json.RawMessage(`"http"`)
	backend["config"], _ = json.Marshal(s) // cannot fail for these types
	file["backend"], _ = json.Marshal(backend)
	return json.Marshal(file)
}
