# Joins the tables in which `check` and `diff` name the changed files that they skipped, so that each file has one row.
# Prints the number of files, then the report. Each command has cut its own table, so the number may be a lower bound.
BEGIN { FS = " [|] " }
/^[|] changed file that was not / { in_table = 1; in_this = 0; next }
!/^[|]/ { in_table = 0 }
!in_table { lines[++line_count] = $0; next }
/^[|] `/ {
    if (!($1 in rows)) files[++file_count] = $1
    # The row of `diff` comes later and wins, because it is about the change itself.
    rows[$1] = $0
    in_this++
}
/^[|] and [0-9]+ more / {
    split($1, words, " ")
    if (in_this + words[3] > longest) longest = in_this + words[3]
}
END {
    print (longest ? "at least " : "") (longest > file_count ? longest : file_count + 0)
    for (i = 1; i <= line_count; i++) print lines[i]
    if (!file_count && !longest) exit
    print "### Changed files that were not fully checked\n\n| file | why | next step |\n|---|---|---|"
    for (i = 1; i <= file_count; i++) print rows[files[i]]
    if (longest) print "\nMore files do not fit into this comment; `hagen check --since` and `hagen diff --files` print them."
}
