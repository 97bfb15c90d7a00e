package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Violation is one rule that a history breaks, with the operations that show it.
type Violation struct {
	Rule       string `json:"rule"`
	Key        string `json:"key,omitempty"`
	Text       string `json:"text"`
	Operations []Op   `json:"operations"`
}

// Verdict is the result of checking a history.
type Verdict struct {
	Holds      bool `json:"holds"`
	Operations int  `json:"operations"`
	Keys       int  `json:"keys"`
	// UnknownWrites counts the writes that got no response. UnknownEffective counts those among them whose value
	// was read later.
	UnknownWrites    int         `json:"unknownWrites"`
	UnknownEffective int         `json:"unknownEffective"`
	Cluster          string      `json:"cluster,omitempty"`
	FirstRevision    int64       `json:"firstRevision"`
	LastRevision     int64       `json:"lastRevision"`
	Violations       []Violation `json:"violations"`
	// Undecided lists the keys whose check timed out.
	Undecided []string `json:"undecided"`
}

// shownViolations is the most violations that are printed for each rule.
const shownViolations = 5

// judge checks a history against every rule. The timeout limits the search for a linearization.
func judge(ops []Op, timeout time.Duration) (Verdict, error) {
	if err := requireUniqueValues(ops); err != nil {
		return Verdict{}, err
	}
	verdict := Verdict{Operations: len(ops), Violations: []Violation{}, Undecided: []string{}}
	byKey := map[string][]Op{}
	for _, op := range ops {
		byKey[op.Key] = append(byKey[op.Key], op)
		if !op.OK {
			verdict.UnknownWrites++
			continue
		}
		verdict.Cluster = cmp.Or(verdict.Cluster, op.Cluster)
		verdict.LastRevision = max(verdict.LastRevision, op.Revision)
		if verdict.FirstRevision == 0 || op.Revision < verdict.FirstRevision {
			verdict.FirstRevision = op.Revision
		}
	}
	verdict.Keys = len(byKey)
	for _, rule := range []func([]Op) []Violation{sameCluster, revisionsInOrder, revisionsOfValues} {
		found := rule(ops)
		verdict.Violations = append(verdict.Violations, found[:min(len(found), shownViolations)]...)
	}
	deadline := time.Now().Add(timeout)
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		known, effective := settle(byKey[key])
		verdict.UnknownEffective += effective
		violation, decided := linearizable(key, known, time.Until(deadline))
		if !decided {
			verdict.Undecided = append(verdict.Undecided, key)
		}
		if violation != nil {
			verdict.Violations = append(verdict.Violations, *violation)
		}
	}
	verdict.Holds = len(verdict.Violations) == 0 && len(verdict.Undecided) == 0
	return verdict, nil
}

// linearizable checks the operations on one key. The second result is false if the check timed out.
func linearizable(key string, known []Op, timeout time.Duration) (*Violation, bool) {
	// Porcupine treats a timeout of 0 or less as "no limit".
	timeout = max(timeout, time.Millisecond)
	switch result, info := porcupine.CheckOperationsVerbose(register, operations(known), timeout); result {
	case porcupine.Ok:
		return nil, true
	case porcupine.Illegal:
		return explain(key, known, info), true
	default:
		return nil, false
	}
}

// explain reports where a history stops being linearizable: the last operations of the longest valid order, and
// the first ones that cannot follow them.
func explain(key string, known []Op, info porcupine.LinearizationInfo) *Violation {
	var longest []porcupine.Operation
	for _, partial := range info.PartialLinearizationsOperations()[0] {
		if len(partial) > len(longest) {
			longest = partial
		}
	}
	state := ""
	placed := map[Op]bool{}
	for _, operation := range longest {
		op := operation.Input.(Op)
		_, state = step(state, op)
		placed[op] = true
	}
	left := slices.DeleteFunc(slices.Clone(known), func(op Op) bool { return placed[op] })
	slices.SortFunc(left, func(a, b Op) int { return cmp.Compare(a.ReturnNs, b.ReturnNs) })
	var shown []Op
	for _, operation := range longest[max(0, len(longest)-2):] {
		shown = append(shown, operation.Input.(Op))
	}
	shown = append(shown, left[:min(len(left), 4)]...)
	return &Violation{
		Rule: "linearizable", Key: key, Operations: shown,
		Text: fmt.Sprintf("not linearizable: %d of %d operations can be ordered, the key then holds %q, and no remaining operation can come next",
			len(longest), len(known), state),
	}
}

// sameCluster checks that all responses have the same cluster ID.
func sameCluster(ops []Op) (found []Violation) {
	var first *Op
	for i, op := range ops {
		switch {
		case !op.OK:
		case first == nil:
			first = &ops[i]
		case op.Cluster != first.Cluster:
			found = append(found, Violation{
				Rule: "cluster", Key: op.Key, Operations: []Op{*first, op},
				Text: fmt.Sprintf("cluster ID %s became %s", first.Cluster, op.Cluster),
			})
		}
	}
	return found
}

// revisionsInOrder checks that a response's revision is never lower than that of any response received before
// the call began. A write's revision must be higher, and unique.
func revisionsInOrder(ops []Op) (found []Violation) {
	known := slices.DeleteFunc(slices.Clone(ops), func(op Op) bool { return !op.OK })
	byReturn := slices.Clone(known)
	slices.SortStableFunc(known, func(a, b Op) int { return cmp.Compare(a.CallNs, b.CallNs) })
	slices.SortStableFunc(byReturn, func(a, b Op) int { return cmp.Compare(a.ReturnNs, b.ReturnNs) })
	var latest Op
	writers := map[int64]Op{}
	for _, op := range known {
		for len(byReturn) > 0 && byReturn[0].ReturnNs < op.CallNs {
			if byReturn[0].Revision > latest.Revision {
				latest = byReturn[0]
			}
			byReturn = byReturn[1:]
		}
		if op.Revision < latest.Revision || op.wrote() && op.Revision == latest.Revision {
			found = append(found, Violation{
				Rule: "revision", Key: op.Key, Operations: []Op{latest, op},
				Text: fmt.Sprintf("revision %d came after revision %d", op.Revision, latest.Revision),
			})
		}
		if !op.wrote() {
			continue
		}
		if other, taken := writers[op.Revision]; taken {
			found = append(found, Violation{
				Rule: "revision", Key: op.Key, Operations: []Op{other, op},
				Text: fmt.Sprintf("two writes have revision %d", op.Revision),
			})
		}
		writers[op.Revision] = op
	}
	return found
}

// revisionsOfValues checks that every read of a value reports the revision that its writer was given. This
// detects a write that was applied twice, because its value then has two revisions.
func revisionsOfValues(ops []Op) (found []Violation) {
	first := map[string]Op{}
	revision := map[string]int64{}
	note := func(op Op, value string, at int64) {
		switch known, seen := revision[value]; {
		case value == "" || at == 0:
		case !seen:
			first[value], revision[value] = op, at
		case known != at:
			found = append(found, Violation{
				Rule: "modRevision", Key: op.Key, Operations: []Op{first[value], op},
				Text: fmt.Sprintf("value %q was written at revision %d and at revision %d", value, known, at),
			})
		}
	}
	for _, op := range ops {
		if op.wrote() {
			note(op, op.Value, op.Revision)
		} else if op.OK {
			note(op, op.Output, op.ModRevision)
		}
	}
	return found
}
