package naming

// LabelJournal marks a [JournalSecret] and a [PreRunSecret]. Its value is the secret_suffix of the state.
const LabelJournal = "captf.io/journal"

// JournalSecret returns the name of the Secret with the recovery journal of a state.
func JournalSecret(suffix string) string { return "captf-journal-" + suffix }

// PreRunSecret returns the name under which a run keeps a chunk of the state as it found it.
func PreRunSecret(suffix string, part int) string { return Part("captf-prerun-"+suffix, part) }
