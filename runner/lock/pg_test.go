package lock

import "testing"

func TestWaitingRunIsNotHolderOnPG(t *testing.T) {
	const block = "\nLock Info:\n  ID:        8c1b\n  Path:      \n  Operation: OperationTypeApply\n  Who:       runner@waiting-pod\n"
	for message, named := range map[string]bool{
		"Workspace is already locked: default":                                  false,
		"Cannot lock workspace; already locked for workspace creation: default": false,
		"Already locked for workspace creation: default":                        false,
		"ConditionalCheckFailedException":                                       true,
	} {
		holder, found := ParseText("Error message: " + message + block)
		if found != named || (holder.Who != "") != named {
			t.Errorf("%s: the holder is %+v", message, holder)
		}
	}
}
