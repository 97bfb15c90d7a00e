import { runDefrag } from "../../../../cli/commands/defrag.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { FakeClock } from "../../../fakeClock.ts";
import { capturedOutput, fakeControllers } from "./fakeControllers.ts";

capturedOutput();

test("an interrupted defrag says which member it was working on", async () => {
  const before = process.listeners("exit");
  let said = "";
  const controllers = fakeControllers([], { role: "leader" }, {}, {}).map(
    (controller): StackController => ({
      ...controller,
      ask(request, ...rest) {
        if (request !== "defrag" || controller.name !== "controller-2")
          return controller.ask(request, ...rest);
        for (const onExit of process.listeners("exit")) if (!before.includes(onExit)) onExit(130);
        said = String(jest.mocked(process.stderr.write).mock.lastCall?.[0]);
        return Promise.reject(new Error("the process has exited"));
      },
    }),
  );
  await expect(runDefrag({ yes: true }, controllers, new FakeClock())).rejects.toThrow(
    "the process has exited",
  );
  expect(said).toBe(
    "\nInterrupted. If controller-2 was stopped, it starts again by itself. Run defrag again to finish.\n",
  );
});
