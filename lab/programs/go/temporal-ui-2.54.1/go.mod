module quorate.invalid/temporal-ui

go 1.26.5

require github.com/temporalio/ui-server/v2 v2.54.1 // indirect
