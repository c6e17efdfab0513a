// Command flux-status prints how Flux judges Kubernetes objects. It uses the libraries of Flux's controllers.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/fluxcd/pkg/apis/kustomize"
	"github.com/fluxcd/pkg/runtime/cel"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// input is what the program reads from its standard input.
type input struct {
	// Expressions are the healthCheckExprs of the objects' kind.
	Expressions kustomize.HealthCheckExpressions `json:"expressions"`
	Objects     []unstructured.Unstructured      `json:"objects"`
}

// verdict is what the program prints for each object, in their order.
type verdict struct {
	// Plain is the status without expressions.
	Plain string `json:"plain"`
	// Expressed is the status with them.
	Expressed string `json:"expressed"`
}

func main() {
	if err := judge(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func judge() error {
	var given input
	if err := json.NewDecoder(os.Stdin).Decode(&given); err != nil {
		return fmt.Errorf("the input cannot be read: %w", err)
	}
	evaluator, err := cel.NewStatusEvaluator(&given.Expressions)
	if err != nil {
		return err
	}
	verdicts := make([]verdict, 0, len(given.Objects))
	for _, object := range given.Objects {
		plain, err := status.Compute(&object)
		if err != nil {
			return fmt.Errorf("%s %s: %w", object.GetKind(), object.GetName(), err)
		}
		// Flux's reader of statuses turns an error into this status, and reads the object again.
		expressed := status.UnknownStatus
		if result, err := evaluator.Evaluate(context.Background(), &object); err == nil {
			expressed = result.Status
		}
		verdicts = append(verdicts, verdict{Plain: plain.Status.String(), Expressed: expressed.String()})
	}
	return json.NewEncoder(os.Stdout).Encode(verdicts)
}
