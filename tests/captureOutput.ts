import { mock } from "node:test";

export interface Captured<T> {
  readonly result: T;
  readonly stdout: string;
  readonly stderr: string;
}

/** Collects what `work` prints. It does not use Jest's spies, because `npm run generate` needs it too. */
export async function captureOutput<T>(work: () => Promise<T>): Promise<Captured<T>> {
  const output = { stdout: "", stderr: "" };
  const spies = (["stdout", "stderr"] as const).map((stream) =>
    mock.method(process[stream], "write", (text: string) => {
      output[stream] += text;
      return true;
    }),
  );
  try {
    return { result: await work(), ...output };
  } finally {
    for (const spy of spies) spy.mock.restore();
  }
}
