module github.com/licet/licet/tools/generated

go 1.27.0
