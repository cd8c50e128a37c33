# This checks full-only.txt, for full-only.sh. The first input has FILE:LINE for those lines of all test files that
# have build tags, begin a function, or call testing.Short. The second input is the list.

function fail(message) {
	print list ": " message
	status = 2
}

function testOf(name) { # without the row
	sub(/\/.*/, "", name)
	return name
}

# A row counts as existing if its name stands in quotes in the file of its test.
function exists(package, name,    test, row, file, line, found) {
	test = testOf(name)
	if (!((package, test) in fileOf)) return 0
	if (name == test) return 1
	row = "\"" substr(name, length(test) + 2) "\""
	file = fileOf[package, test]
	while ((getline line <file) > 0) {
		gsub(/ /, "_", line) # as go test does
		if (index(line, row)) found = 1
	}
	close(file)
	return found
}

# whyOutside says why CI does not run a test or a row of a package. It returns "" if CI does.
function whyOutside(package, name,    test) {
	test = testOf(name)
	if (!exists(package, name)) return "does not exist"
	if ((package, test) in listed || (package, name) in listed) return "is in this list too"
	if (fileOf[package, test] in tortures || package == "e2e/webpage") return "is in a tier that CI does not run"
	if (name != test && (package, test) in asksShort) return "CI may leave out, because its test calls testing.Short"
	return ""
}

function checkTest(entry, own, name, place,    packages, n, why) {
	if (place == "" && (own, testOf(name)) in fileOf) place = own
	why = "does not exist"
	for (n = split(place == "" ? packagesOf[testOf(name)] : place, packages, " "); n > 0; n--)
		if ((why = whyOutside(packages[n], name)) == "") return
	fail(entry " relies on " name ", which " why)
}

function checkFile(entry, name,    key, part) {
	for (key in fileOf) {
		split(key, part, SUBSEP)
		if (fileOf[key] == part[1] "/" name && whyOutside(part[1], part[2]) == "") return
	}
	fail(entry " relies on " name ", of which CI runs no test")
}

FILENAME != list {
	file = substr($0, 1, index($0, ":") - 1)
	line = substr($0, length(file) + 2)
	package = file
	sub(/\/[^\/]*$/, "", package)
	if (line ~ /^\/\/go:build .*torture/) tortures[file]
	if (line ~ /^func /) inside = ""
	if (match(line, /^func Test[A-Za-z0-9_]*/)) {
		inside = substr(line, 6, RLENGTH - 5)
		fileOf[package, inside] = file
		packagesOf[inside] = packagesOf[inside] " " package
	}
	if (inside != "" && line ~ /testing\.Short\(\)/) asksShort[package, inside]
	next
}

/^#/ || !NF { next }

/^[^\t ]/ { package = $1 }

/^[\t ]/ && $1 !~ /^#/ {
	if (!exists(package, $1)) fail(package " has no " $1)
	if ((package, $1) in listed) fail($1 " stands twice below " package)
	listed[package, $1]
}

/#/ {
	comments++
	entries[comments] = $1
	owners[comments] = package
	texts[comments] = substr($0, index($0, "#") + 1)
}

END {
	for (c = 1; c <= comments; c++) {
		n = split(texts[c], words, /[ ,;:]+/)
		for (w = 1; w <= n; w++) {
			hasPlace = words[w + 1] == "in" && words[w + 2] ~ /^(cmd|docs|e2e|examples|internal|runner)(\/|$)/
			if (words[w] ~ /^Test[A-Z]/) checkTest(entries[c], owners[c], words[w], hasPlace ? words[w + 2] : "")
			if (words[w] ~ /_test\.go$/) checkFile(entries[c], words[w])
		}
	}
	exit status
}
