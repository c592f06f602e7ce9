import { sections } from './plugins.ts'

type Section = (typeof sections)[number]

/** Turns a union into an intersection. */
type AllOf<Union> = (Union extends unknown ? (one: Union) => void : never) extends (all: infer All) => void
  ? All
  : never

/** Merges one part of every plugin's inventory section. */
export const ofSections = <Part>(part: (section: Section) => Part): AllOf<Part> =>
  Object.assign({}, ...sections.map(part))

export const sectionKeys = {
  shared: ofSections(({ keys }) => keys.shared),
  cluster: ofSections(({ keys }) => keys.cluster),
}

export type SectionKey = keyof typeof sectionKeys.shared | keyof typeof sectionKeys.cluster
export type ParsedSections = AllOf<ReturnType<Section['read']>>

/** Returns no endpoints for a kind that is defined in YAML. */
export const endpointsOf = (cluster: ParsedSections) => ofSections((section) => section.endpoints(cluster))

export const accessOf = (cluster: ParsedSections) => ofSections((section) => section.access(cluster))
