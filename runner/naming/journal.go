package naming

// LabelJournal marks a [JournalSecret] and a [PreRunSecret]. Its value is the secret_suffix of the state.
const LabelJournal = "captf.io/journal"

// JournalSecret returns the name of the Secret with the recovery journal of a state.
func JournalSecret(suffix string) string { return "captf-journal-" + suffix }

// PreRunSecret returns the name of the Secret in which a run keeps a copy of one chunk of the state, as it was before
// the run.
func PreRunSecret(suffix string, part int) string { return Part("captf-prerun-"+suffix, part) }
