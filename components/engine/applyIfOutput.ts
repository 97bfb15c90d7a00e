import * as pulumi from "@pulumi/pulumi";

/**
 * Like `apply`, but returns a plain result for a plain value. Users' transformations spread maps and lists, as in
 * `{ ...props.labels, team: "a" }`, which does not work on an output.
 */
export function applyIfOutput<T, R>(input: pulumi.Input<T>, change: (value: T) => R): pulumi.Input<R> {
  if (input instanceof Promise) return input.then(change);
  return pulumi.Output.isInstance<T>(input) ? input.apply(change) : change(input as T);
}
