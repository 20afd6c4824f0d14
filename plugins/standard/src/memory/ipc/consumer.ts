import type { Consumer, Delivery, EndpointStatus, OpenContext } from "@mqb/sdk";
import type { IpcAddress } from "../address.ts";
import { MemoryConsumer } from "../consumer.ts";
import { DEFAULT_CAPACITY } from "../topic.ts";
import { ReceiveBuffer } from "./receive-buffer.ts";
import { FrameServer } from "./server.ts";
import { resolveListenPath, type SocketEnvironment } from "./socket-path.ts";

export interface IpcConsumerSettings {
  readonly capacity: number | undefined;
  readonly enableNack: boolean;
}

/** Listens on a socket and reads the messages of publishers in other processes. */
export class IpcConsumer implements Consumer {
  private readonly server: FrameServer;
  private readonly receiveBuffer: ReceiveBuffer;
  private readonly inner: MemoryConsumer;
  private readonly context: OpenContext;
  private closing: Promise<void> | undefined;

  private constructor(server: FrameServer, receiveBuffer: ReceiveBuffer, inner: MemoryConsumer, context: OpenContext) {
    this.server = server;
    this.receiveBuffer = receiveBuffer;
    this.inner = inner;
    this.context = context;
  }

  static async open(
    address: IpcAddress,
    { capacity = DEFAULT_CAPACITY, enableNack }: IpcConsumerSettings,
    context: OpenContext,
    environment?: SocketEnvironment,
  ): Promise<IpcConsumer> {
    const path = await resolveListenPath(address, environment);
    const { log, clock } = context;
    // The next consumer receives the messages that are unsettled on close.
    const receiveBuffer = context.local(`memory ipc ${path}`, () => new ReceiveBuffer(address.url));
    receiveBuffer.grow(capacity);
    const server = await FrameServer.listen({ path, receiveBuffer, log, clock });
    let warned = false;
    const onUnmatchedReply = (): void => {
      if (warned) return;
      warned = true;
      log.warn(`replies to messages of ${address.url} are discarded: IPC is one-way`);
    };
    const inner = new MemoryConsumer(receiveBuffer, receiveBuffer, {
      enableNack,
      log,
      onUnmatchedReply,
      keepsOrder: context.keepsOrder,
    });
    return new IpcConsumer(server, receiveBuffer, inner, context);
  }

  receive(max: number, signal: AbortSignal): Promise<Delivery> {
    return this.inner.receive(max, signal);
  }

  close(): Promise<void> {
    return (this.closing ??= this.shutdown());
  }

  status(): EndpointStatus {
    const { details, ...status } = this.inner.status();
    const { connected, invalidFrames } = this.server;
    return {
      ...status,
      details: { ...details, connections: connected, ...(invalidFrames > 0 ? { invalid_frames: invalidFrames } : {}) },
    };
  }

  private async shutdown(): Promise<void> {
    await this.inner.close();
    await this.server.close();
    const unsettled = this.receiveBuffer.messages;
    if (unsettled === 0 || this.receiveBuffer.readers > 0) return;
    const { log } = this.context;
    log.warn(
      `${unsettled} message(s) that were read from ${this.receiveBuffer.name} are not settled: they are redelivered to the next route that reads it, or lost if the process exits`,
      { left: unsettled },
    );
  }
}
