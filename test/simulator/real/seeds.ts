/**
 * The stories that are played on real hosts too. Nothing goes wrong inside their runs, because real hosts do not keep
 * to the moment that a story names. They were chosen for their different accidents, findings and sources before any of
 * them was played. If one disagrees, correct the model, and keep the seed.
 */
export const realSeeds = [
  10, 12, 18, 29, 65, 133, 155, 171, 173, 196, 230, 239, 281, 283, 295, 337, 338, 346, 366, 372,
]
