export const expectedFailures: Readonly<Record<string, string>> = {}
