module github.com/tenure-go/tenure

go 1.27

// Builds write to these folders, also while a pattern such as ./... is read.
ignore (
	./bin
	./dist
)
