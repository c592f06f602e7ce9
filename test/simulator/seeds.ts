/** `npm test` plays the seeds up to this one. */
export const lastFixedSeed = 1000

/** Later seeds that found a defect. `npm test` plays them too. */
export const seedsOfFixes = [
  1014, 1158, 1462, 1736, 1851, 2007, 2167, 2174, 2330, 2592, 3019, 3424, 4332, 3974, 4759, 4826, 4936, 5228,
  6689, 7043, 7171, 7681, 8514, 10340, 11876, 16345, 16645, 19528, 19995, 20344, 22154, 23425, 27835, 30936,
  35572, 37673, 43793, 49057, 56303, 59292, 62923, 65427, 75914,
]
