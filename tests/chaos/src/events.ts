import { setTimeout as wait } from "node:timers/promises";
import type { FaultProxy } from "@mqb/testkit";
import type { Faults } from "./pairs/pair.ts";
import { EVENT_KINDS, type EventKind, type PlannedEvent } from "./plan.ts";
import type { Product } from "./product.ts";

/** The events that these fault injectors support. */
export function eventKinds(faults: Faults): readonly EventKind[] {
  const can = (kind: EventKind): boolean => {
    if (kind.endsWith("source")) return faults.source !== undefined;
    if (kind.endsWith("sink")) return faults.sink !== undefined;
    if (kind.endsWith("server")) return faults.servers.length > 0;
    return kind !== "state disk full" || faults.stateDisk !== undefined;
  };
  return EVENT_KINDS.filter(can);
}

/** Injects an event and resolves once it has ended. */
export async function happen(event: PlannedEvent, product: Product, faults: Faults): Promise<void> {
  const { kind, lastsMs, chance } = event;
  const proxy = kind.endsWith("source") ? faults.source : faults.sink;
  switch (kind) {
    case "kill":
      return product.kill();
    case "terminate":
      return product.terminate();
    case "clock jump":
      return product.jump();
    case "cut source":
    case "cut sink":
      return proxy!.disconnect();
    case "stall source":
    case "stall sink":
      return stall(proxy!, lastsMs, chance);
    case "refuse source":
    case "refuse sink":
      return refuse(proxy!, lastsMs, chance);
    case "restart server":
      return faults.servers[Math.floor(chance * faults.servers.length)]!.restart();
    case "kill server":
      return faults.servers[Math.floor(chance * faults.servers.length)]!.kill();
    case "state disk full":
      faults.stateDisk!.fill();
      await wait(lastsMs);
      return faults.stateDisk!.free();
  }
}

/** Clears all injected faults. */
export async function settle({ source, sink, stateDisk }: Faults): Promise<void> {
  stateDisk?.free();
  for (const proxy of [source, sink]) {
    proxy?.resume();
    await proxy?.accept();
  }
}

/** Half of the stalls end with a disconnect. */
async function stall(proxy: FaultProxy, lastsMs: number, chance: number): Promise<void> {
  proxy.stall();
  await wait(lastsMs);
  if (chance < 0.5) proxy.disconnect();
  proxy.resume();
}

async function refuse(proxy: FaultProxy, lastsMs: number, chance: number): Promise<void> {
  await proxy.refuse(chance < 0.5 ? "refused" : "reset");
  proxy.disconnect();
  await wait(lastsMs);
  await proxy.accept();
}
