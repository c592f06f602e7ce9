// This program reads a JSON list of RegisterOperation (../history.ts) from the file in its argument, and prints whether
// the list is a linearizable history of one key.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

type operation struct {
	Kind     string
	Value    string
	Expected string
	SentMs   float64
	Response *struct {
		AtMs  float64
		Wrote bool
	}
}

// step returns whether an operation can have got its response in a state, and the state after it.
func step(state, input, _ any) (bool, any) {
	op := input.(operation)
	if op.Kind == "get" {
		return state == op.Value, state
	}
	writes := op.Kind == "put" || state == op.Expected
	possible := op.Response == nil || op.Response.Wrote == writes
	if writes {
		return possible, op.Value
	}
	return possible, state
}

func main() {
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	var operations []operation
	if err := json.Unmarshal(text, &operations); err != nil {
		log.Fatal(err)
	}
	var history []porcupine.Operation
	for _, op := range operations {
		// A write without a response stays open. If it never took effect, it can be ordered last.
		returned := int64(math.MaxInt64)
		if op.Response != nil {
			returned = int64(op.Response.AtMs * 1e6)
		}
		history = append(history, porcupine.Operation{Input: op, Call: int64(op.SentMs * 1e6), Return: returned})
	}
	model := porcupine.Model{Init: func() any { return "" }, Step: step}
	fmt.Println(porcupine.CheckOperationsTimeout(model, history, 5*time.Minute))
}
