import type { Story, StoryEvent } from './story.ts'

const withoutOne = <Item>(items: readonly Item[]): Item[][] => items.map((_, at) => items.toSpliced(at, 1))

function simplerEvents(event: StoryEvent): readonly StoryEvent[] {
  if (!('task' in event)) return []
  return [
    ...withoutOne(event.troubles).map((troubles) => ({ ...event, troubles })),
    ...withoutOne(event.answers).map((answers) => ({ ...event, answers })),
  ]
}

function simplerStories(story: Story): readonly Story[] {
  const { events, size, spares, backups, locks } = story
  const edited = events.flatMap((event, at) => simplerEvents(event).map((other) => events.with(at, other)))
  return [
    ...[...withoutOne(events), ...edited].map((fewer) => ({ events: fewer })),
    size > 3 && { size: 3 },
    backups !== 'none' && { backups: backups === 'spare' ? ('default' as const) : ('none' as const) },
    spares > Number(backups === 'spare') && { spares: spares - 1 },
    locks && { locks: false },
  ].flatMap((change) => (change ? { ...story, ...change } : []))
}

/** Returns a story that still fails, and from which no single part can be removed. */
export async function shrink(story: Story, fails: (other: Story) => Promise<boolean>): Promise<Story> {
  for (const simpler of simplerStories(story)) if (await fails(simpler)) return shrink(simpler, fails)
  return story
}
