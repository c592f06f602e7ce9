module quorate.invalid/temporal

go 1.26.12

require go.temporal.io/server v1.32.4 // indirect
