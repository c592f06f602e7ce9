/** Creates a queue that runs asynchronous tasks one at a time, in call order. */
export function turns() {
  let last: Promise<unknown> = Promise.resolve()
  return <Value>(task: () => Promise<Value>): Promise<Value> => {
    const result = last.then(task)
    last = result.catch(() => undefined)
    return result
  }
}
