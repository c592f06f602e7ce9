import type { z } from 'zod'
import type { Values } from '../../../dsl/util/json.ts'
import { asJson } from '../../common/as-json.ts'
import { withBlanks } from '../../common/blank.ts'
import { fieldsOf } from '../../common/given.ts'
import { type Action, defineAction, type Definition } from './action.ts'

type PureDefinition<In extends z.ZodObject, Out extends z.ZodObject> = Pick<
  Definition<In, Out>,
  'name' | 'title' | 'doc' | 'subject' | 'input' | 'output' | 'example' | 'names' | 'recovery'
> & { readonly compute: (input: z.output<In>) => z.output<Out> }

/**
 * Defines an action that only computes a result from the outputs of earlier steps. Such an action also runs in runbook
 * tests, where fields omitted from the mocked results or the example are filled with empty values.
 */
export function definePureAction<In extends z.ZodObject, Out extends z.ZodObject>({
  compute,
  ...definition
}: PureDefinition<In, Out>): Action {
  const filled = (partial: Values = {}) => fieldsOf(withBlanks(definition.input, partial))
  return defineAction({
    ...definition,
    effect: 'read',
    needs: [],
    example: filled(definition.example),
    complete: (given, input) => ({
      ...fieldsOf(asJson(compute(definition.input.parse(filled(input))))),
      ...given,
    }),
    run: async (input) => compute(input),
  })
}
