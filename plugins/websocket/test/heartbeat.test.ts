import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { transferredBytes } from "@mqb/net/unstable";
import { eventually, FakeClock } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { Heartbeat, type Monitored } from "../src/heartbeat.ts";

class SlowPeer implements Monitored {
  active = false;
  readonly paused = false;
  transferred = 0;
  isLost = false;

  ping(): void {
    this.transferred += 6;
  }

  timedOut(): void {
    this.isLost = true;
  }
}

describe("the heartbeat", () => {
  it("times out a peer only when no bytes other than pings are transferred", async () => {
    const clock = new FakeClock();
    const heartbeat = new Heartbeat(clock, 1000);
    const peer = new SlowPeer();
    heartbeat.add(peer);
    for (let interval = 0; interval < 5; interval++) {
      peer.transferred += 1000;
      await clock.advance(1000);
    }
    expect(peer.isLost).toBe(false);
    await clock.advance(1000);
    expect(peer.isLost).toBe(true);
    heartbeat.remove(peer);
  });
});

describe("transferredBytes", () => {
  it("counts the progress of a single large write", async () => {
    const server = createServer((socket) => socket.pause());
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as { port: number };
    const accepted = once(server, "connection");
    const writer = connect(port, "127.0.0.1");
    const [reader] = (await accepted) as [Socket];
    const size = 64 * 1024 * 1024;
    const written = new Promise((resolve) => writer.write(Buffer.alloc(size), resolve));
    const before = await eventually(() => transferredBytes(writer), "the first bytes");
    expect(before).toBeLessThan(size);
    reader.resume();
    await written;
    expect(transferredBytes(writer)).toBe(size);
    writer.destroy();
    server.close();
  });
});
