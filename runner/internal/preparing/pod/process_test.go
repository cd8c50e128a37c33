package pod

import (
	"encoding/base64"
	"math/rand/v2"
	"testing"
)

func TestDamagedTokenNamesAPodOrIsRefusedWithoutAQuote(t *testing.T) {
	token := "header." + base64.RawURLEncoding.EncodeToString([]byte(`{"kubernetes.io":{"namespace":"ns","pod":{"name":"me","uid":"1"}}}`)) + ".signature"
	if got, err := parseToken(token); err != nil || got.Namespace != "ns" || got.Pod.Name != "me" || got.Pod.UID != "1" {
		t.Fatalf("got %+v, %v", got, err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		damaged := []byte(token[:len(token)-random.IntN(12)])
		damaged[random.IntN(len(damaged))] ^= 1 << random.IntN(8)
		got, err := parseToken(string(damaged))
		namesPod := err == nil && got.Pod.Name != "" && got.Pod.UID != ""
		if !namesPod && err != errUnbound {
			t.Fatalf("%q gives %+v, %v", damaged, got, err)
		}
	}
}
