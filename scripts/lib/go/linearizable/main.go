// Checks a history of etcd operations with Porcupine. It reads a JSON object that maps each key to its operations, and
// prints one that maps each key to Ok, Illegal or Unknown (timed out). Linearizability is compositional, so keys are
// checked separately.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// The zero value is a key that does not exist.
type register struct {
	Value    string
	Revision int64
}

// See CheckedOperation in test/soak/chaos/history.ts.
type operation struct {
	register
	Kind         string
	Client       int
	Call, Return int64
	Expected     int64
}

var model = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, _ any) (bool, any) {
		current, op := state.(register), input.(operation)
		switch op.Kind {
		case "get":
			return op.register == current, current
		case "put":
			return op.Revision > current.Revision, op.register
		case "swap":
			return op.Expected == current.Revision && op.Revision > current.Revision, op.register
		case "mismatch":
			return op.Expected != current.Revision, current
		}
		panic("unknown kind of operation: " + op.Kind)
	},
	DescribeOperation: func(input, _ any) string {
		op := input.(operation)
		return fmt.Sprintf("%s %v, expected %d", op.Kind, op.register, op.Expected)
	},
}

func main() {
	timeout := flag.Duration("timeout", 5*time.Minute, "time limit for all keys")
	page := flag.String("html", "", "file for a visualization of the first illegal key")
	flag.Parse()
	var keys map[string][]operation
	if err := json.NewDecoder(os.Stdin).Decode(&keys); err != nil {
		log.Fatal(err)
	}
	deadline := time.Now().Add(*timeout)
	results := map[string]porcupine.CheckResult{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		left := time.Until(deadline)
		if left <= 0 {
			results[key] = porcupine.Unknown
			continue
		}
		var history []porcupine.Operation
		for _, op := range keys[key] {
			history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Call: op.Call, Return: op.Return})
		}
		results[key] = porcupine.CheckOperationsTimeout(model, history, left)
		if results[key] == porcupine.Illegal && *page != "" {
			_, info := porcupine.CheckOperationsVerbose(model, history, left)
			if err := porcupine.VisualizePath(model, info, *page); err != nil {
				log.Fatal(err)
			}
			*page = ""
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(results); err != nil {
		log.Fatal(err)
	}
}
