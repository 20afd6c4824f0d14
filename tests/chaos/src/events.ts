import { setTimeout as wait } from "node:timers/promises";
import type { FaultProxy } from "@mqb/testkit";
import type { MqbProcess } from "./mqb-process.ts";
import type { FaultInjectors } from "./pairs/pair.ts";
import { EVENT_KINDS, type EventKind, type PlannedEvent } from "./plan.ts";

/** The events that these fault injectors support. */
export function eventKinds(faults: FaultInjectors): readonly EventKind[] {
  const can = (kind: EventKind): boolean => {
    if (kind.endsWith("source")) return faults.source !== undefined;
    if (kind.endsWith("sink")) return faults.sink !== undefined;
    if (kind.endsWith("server")) return faults.servers.length > 0;
    return kind !== "state disk full" || faults.stateDisk !== undefined;
  };
  return EVENT_KINDS.filter(can);
}

/** Injects an event and resolves once it has ended. */
export async function injectEvent(event: PlannedEvent, mqb: MqbProcess, faults: FaultInjectors): Promise<void> {
  const { kind, durationMs, chance } = event;
  const proxy = kind.endsWith("source") ? faults.source : faults.sink;
  switch (kind) {
    case "kill":
      return mqb.kill();
    case "terminate":
      return mqb.terminate();
    case "clock jump":
      return mqb.jumpClock();
    case "disconnect source":
    case "disconnect sink":
      return proxy!.disconnect();
    case "stall source":
    case "stall sink":
      return stall(proxy!, durationMs, chance);
    case "refuse source":
    case "refuse sink":
      return refuse(proxy!, durationMs, chance);
    case "restart server":
      return faults.servers[Math.floor(chance * faults.servers.length)]!.restart();
    case "kill server":
      return faults.servers[Math.floor(chance * faults.servers.length)]!.kill();
    case "state disk full":
      faults.stateDisk!.fill();
      await wait(durationMs);
      return faults.stateDisk!.free();
  }
}

/** Clears all injected faults. */
export async function clearFaults({ source, sink, stateDisk }: FaultInjectors): Promise<void> {
  stateDisk?.free();
  for (const proxy of [source, sink]) {
    proxy?.resume();
    await proxy?.accept();
  }
}

/** Half of the stalls end with a disconnect. */
async function stall(proxy: FaultProxy, durationMs: number, chance: number): Promise<void> {
  proxy.stall();
  await wait(durationMs);
  if (chance < 0.5) proxy.disconnect();
  proxy.resume();
}

async function refuse(proxy: FaultProxy, durationMs: number, chance: number): Promise<void> {
  await proxy.refuse(chance < 0.5 ? "refused" : "reset");
  proxy.disconnect();
  await wait(durationMs);
  await proxy.accept();
}
