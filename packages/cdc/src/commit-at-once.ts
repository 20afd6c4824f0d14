import type { Consumer } from "@mqb/sdk";

/**
 * Lets a change source end in a dry run. It ends or starts its next phase only after its deliveries are committed, which
 * the bridge never does there. Use it only if a commit reaches nothing but memory and temporary objects.
 */
export function commitAtOnce(consumer: Consumer): void {
  const receive = consumer.receive.bind(consumer);
  consumer.receive = async (max, signal) => {
    const delivery = await receive(max, signal);
    await delivery.commit();
    return delivery;
  };
}
