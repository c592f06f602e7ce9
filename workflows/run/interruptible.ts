import { CancellationScope, condition, isCancellation } from '@temporalio/workflow'
import { RunCancelled } from '../interpreter/failure.ts'

type Cancellable = { readonly cancelRequested: boolean }

/** Runs work that cancellation can interrupt. The rest of a run is in a non-cancellable scope. */
export async function interruptible<Value>(run: Cancellable, work: () => Promise<Value>): Promise<Value> {
  try {
    return await CancellationScope.cancellable(() => cancelledWith(run, work))
  } catch (error) {
    if (isCancellation(error) && run.cancelRequested) throw new RunCancelled()
    throw error
  }
}

async function cancelledWith<Value>(run: Cancellable, work: () => Promise<Value>): Promise<Value> {
  const scope = CancellationScope.current()
  let over = false
  condition(() => over || run.cancelRequested).then(
    () => over || scope.cancel(),
    () => undefined,
  )
  try {
    return await work()
  } finally {
    over = true
  }
}
