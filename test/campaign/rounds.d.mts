export function roundOf(
  seed: number,
  parts: readonly { path: string; seconds: number; isMatrix: boolean }[],
): { index: number; count: number; paths: string[]; minutes: number }
