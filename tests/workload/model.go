package main

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// register models one key. Its state is the key's value, or empty if the key does not exist. Every operation
// must have a known outcome; see settle.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		return step(state.(string), input.(Op))
	},
}

// step reports whether an operation is possible in a state, and returns the next state.
func step(state string, op Op) (bool, string) {
	switch {
	case op.Kind == Put:
		return true, op.Value
	case op.Kind == CAS && op.Swapped:
		return state == op.Expected, op.Value
	case op.Kind == CAS:
		return state != op.Expected && state == op.Output, state
	default:
		return state == op.Output, state
	}
}

// operations converts one key's history to Porcupine's format.
func operations(ops []Op) []porcupine.Operation {
	history := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		history[i] = porcupine.Operation{ClientId: op.Client, Input: op, Call: op.CallNs, Return: op.ReturnNs}
	}
	return history
}

// settle resolves the writes whose outcome is unknown. Each value is written by only one operation, so:
//
//   - If the value was read, the write took effect before that read returned.
//   - If it was never read, the history is valid with the write exactly when it is valid without it: whatever
//     the write replaced would have been replaced by the next one anyway, and nothing read it in between.
//
// Each unknown write therefore gets a return time or is dropped. Otherwise it would stay pending forever, and
// the search would try every subset of such writes, which takes exponential time. The second result is the
// number of unknown writes that took effect.
func settle(ops []Op) ([]Op, int) {
	seenBy := map[string]int64{}
	see := func(op Op) bool {
		value, any := op.saw()
		if !any {
			return false
		}
		first, known := seenBy[value]
		if known && first <= op.ReturnNs {
			return false
		}
		seenBy[value] = op.ReturnNs
		return true
	}
	for _, op := range ops {
		see(op)
	}
	// A CAS that turns out to have succeeded has also read a value, which may come from another unknown write.
	for changed := true; changed; {
		changed = false
		for _, op := range ops {
			if settled, yes := resolve(op, seenBy); yes && see(settled) {
				changed = true
			}
		}
	}
	var known []Op
	effective := 0
	for _, op := range ops {
		if op.OK {
			known = append(known, op)
		} else if settled, yes := resolve(op, seenBy); yes {
			known = append(known, settled)
			effective++
		}
	}
	return known, effective
}

// resolve turns an unknown write into a successful one, if its value was read.
func resolve(op Op, seenBy map[string]int64) (Op, bool) {
	seen, yes := seenBy[op.Value]
	if op.OK || !yes {
		return op, false
	}
	op.OK = true
	op.Swapped = op.Kind == CAS
	// Keep the interval valid even if the value was read before the write began. The model then rejects it.
	op.ReturnNs = max(seen, op.CallNs)
	return op, true
}

// requireUniqueValues checks that no two operations write the same value, which settle relies on.
func requireUniqueValues(ops []Op) error {
	writer := map[string]bool{}
	for _, op := range ops {
		if op.Kind == Get {
			continue
		}
		if op.Value == "" || writer[op.Value] {
			return fmt.Errorf("value %q of key %s: each write needs a unique, non-empty value", op.Value, op.Key)
		}
		writer[op.Value] = true
	}
	return nil
}
