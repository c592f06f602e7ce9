import { type ChoiceWord, choiceWords } from '../message/message.ts'

/** The reaction for each choice. The bot adds these to its own message, so that a user can choose with one click. */
export const signs: Readonly<Record<ChoiceWord, string>> = {
  yes: '✅',
  no: '❌',
  approve: '👍',
  reject: '👎',
  confirm: '🆗',
  retry: '🔁',
  skip: '⏭️',
  rollback: '↩️',
  abort: '🛑',
}

/** Returns the choice that a reaction represents, ignoring skin tone and emoji style. */
export const reactionChoice = (sign: string): ChoiceWord | undefined =>
  choiceWords.find((word) => plain(signs[word]) === plain(sign))

const plain = (sign: string): string => sign.replace(/\uFE0E|\uFE0F|\p{Emoji_Modifier}/gu, '')
