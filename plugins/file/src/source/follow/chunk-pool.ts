import { isKernelBuffer, releaseKernelBuffer, takeKernelBuffer } from "@mqb/formats";
import { poisonRecycled } from "@mqb/sdk/unstable";

const POOL_SIZE = 4;

/**
 * A route's quota of kernel buffers. Buffers of nacked or aborted batches are never recycled, because they may still be
 * referenced, so the quota keeps a failing route from exhausting the shared pool.
 */
export interface KernelBuffers {
  left: number;
}

export const MAX_KERNEL_BUFFERS = 5;

/** The read buffers of one connection. Callers that recycle buffers receive kernel buffers, which avoid a copy. */
export class ChunkPool {
  private readonly buffers: Buffer[] = [];
  private readonly quota: KernelBuffers;
  private isClosed = false;

  constructor(quota: KernelBuffers) {
    this.quota = quota;
  }

  /** Returns a buffer of at least `size` bytes. */
  take(size: number): Buffer {
    const at = this.buffers.findIndex((buffer) => buffer.length >= size);
    if (at >= 0) return this.buffers.splice(at, 1)[0]!;
    // All pooled buffers are too small; evict one to make space for a larger one.
    const small = this.buffers.pop();
    if (small) this.release(small);
    return Buffer.allocUnsafeSlow(size);
  }

  /** Pools a buffer that a batch has referenced, or a kernel buffer in its place. */
  recycle(bytes: Buffer): void {
    poisonRecycled(bytes);
    this.put(isKernelBuffer(bytes) || this.isClosed ? bytes : (this.takeKernelBuffer(bytes.length) ?? bytes));
  }

  /** Pools an unused buffer. */
  put(bytes: Buffer): void {
    if (this.buffers.includes(bytes)) return;
    if (this.buffers.length < POOL_SIZE && !this.isClosed) this.buffers.push(bytes);
    else this.release(bytes);
  }

  close(): void {
    this.isClosed = true;
    for (const buffer of this.buffers.splice(0)) this.release(buffer);
  }

  private takeKernelBuffer(size: number): Buffer | undefined {
    if (this.quota.left === 0) return undefined;
    const bytes = takeKernelBuffer(size);
    if (bytes) this.quota.left -= 1;
    return bytes;
  }

  private release(bytes: Buffer): void {
    if (releaseKernelBuffer(bytes)) this.quota.left += 1;
  }
}
