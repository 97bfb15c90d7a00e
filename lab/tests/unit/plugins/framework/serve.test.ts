import { promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { EngineService } from "@pulumi/pulumi/proto/engine_grpc_pb.js";
import { type LogRequest, LogSeverity } from "@pulumi/pulumi/proto/engine_pb.js";
import { Empty } from "google-protobuf/google/protobuf/empty_pb.js";
import { engineLog } from "../../../../plugins/framework/serve.ts";

test("a log line reaches the engine as a status, which a terminal does not keep", async () => {
  const received: object[] = [];
  const engine = new grpc.Server();
  engine.addService(EngineService, {
    log({ request }: grpc.ServerUnaryCall<LogRequest, Empty>, answer: grpc.sendUnaryData<Empty>) {
      received.push(request.toObject());
      answer(null, new Empty());
    },
  });
  const port = await promisify(engine.bindAsync.bind(engine))(
    "127.0.0.1:0",
    grpc.ServerCredentials.createInsecure(),
  );
  await engineLog(`127.0.0.1:${port}`)("the URN", "a line");
  engine.forceShutdown();
  expect(received).toMatchObject([
    { urn: "the URN", message: "a line", severity: LogSeverity.INFO, ephemeral: true },
  ]);
});
