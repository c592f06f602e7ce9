export function tierOf(path: string): 'unit' | 'procedures' | 'full' | 'campaign'
export function testFiles(): readonly string[]
