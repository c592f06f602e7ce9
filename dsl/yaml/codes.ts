/** All problem codes, each with its meaning and remedy. `docs/errors.md` is generated from this list. */
export const codes = {
  FILE_TOO_BIG:
    'Files are limited to 256 KiB. The size is checked before parsing. Split a runbook with `call`. Split an inventory into files in one directory, and set QUORATE_INVENTORY to that directory.',
  NESTED_TOO_DEEP:
    'Lists and maps may be nested at most 64 levels deep. Deeper nesting could crash the parser, so it is rejected before parsing.',
  YAML_SYNTAX:
    'The file is not valid YAML. The position is where parsing stopped. The cause is often on the line above: a missing quote, a tab or wrong indentation.',
  ENCODING:
    'The file is neither UTF-8 nor UTF-16. Save it as UTF-8. Editors offer this under "Save as" or "Encoding".',
  MORE_THAN_ONE_DOCUMENT:
    'A file may contain only one YAML document. Remove the `---` line and everything below it, or move that part to its own file.',
  DUPLICATE_KEY:
    'A map contains the same key twice, or two files of an inventory define the same name. Remove or rename one of them.',
  KEY_NOT_TEXT: 'Keys must be strings. A list, a map or an empty key is not allowed.',
  FORBIDDEN_KEY:
    'The keys `__proto__`, `constructor` and `prototype` are not allowed, because they have a special meaning in JavaScript.',
  ALIAS:
    'An alias (`*name`) needs its anchor (`&name`) above it, and a merge key (`<<`) takes maps. Aliases may add at most 256 KiB to a file.',
  TAG: 'YAML tags (`!name`) are not allowed. Quote a value that should be a string.',
  NUMBER:
    'JSON cannot represent the number exactly: it is infinite, not a number, or an integer beyond 2^53. Quote it if it should be a string.',
  REWRITTEN:
    'Warning: YAML reads a value as something else than is written: `3.10` as 3.1, `0644` as 644, `1e3` as 1000, `see #ops` as "see". Put it in quotes to keep it as text, or write the value that is meant.',
  EMPTY_FILE: 'The file is empty or contains only comments.',
  MISSING: 'A required key is missing. The position is the map that needs it.',
  UNKNOWN_KEY:
    'The key does not exist here. It is often misspelt. Unknown keys are errors, because a misspelt `timeout` would otherwise be ignored.',
  WRONG_TYPE: 'The value has the wrong type for this key.',
  WRONG_VALUE: 'The value has the right type, but is not allowed here.',
  NO_EFFECT:
    'Warning: this does not do what it seems to. `onFailure` on a group or loop is not for the steps in it, and `has` is true for a field that is null.',
  REJECTION:
    'Warning: neither `rescue` nor `onFailure: continue` applies when a person rejects an `approve` or `manual` step. For optional steps, use `ask` with `type: boolean`, and read its `answer` in their `if`. For optional manual work, use `skippable: true`.',
  SCRIPT_ERRORS:
    'Warning: a script of several commands continues after one that fails, so its step can succeed although the work was not done. Choose with `stopOnError: true` or `false` beside `run`.',
  LITERAL:
    'Warning: this is compared as it is written, but looks like several names or a regular expression. Separate the items of a list with commas. In the `match` of an alert rule only `*` is special; write one rule for each alternative.',
  NO_UNIT:
    'Warning: a duration is written as a plain number, which counts as milliseconds. Add the unit: 10s or 10ms. Plain numbers are meant for programs that send JSON.',
  STEP_KIND:
    'A step has exactly one of `uses`, `gate`, `assert`, `approve`, `ask`, `call`, `end`, `forEach`, `manual`, `notify`, `parallel`, `phase`, `repeat`, `set`, `steps`, `switch` or `wait`. Only `forEach` and `repeat` have `steps` as well.',
  STEP_KEY: 'The key exists, but is not allowed on this kind of step or in this place.',
  DUPLICATE_ID:
    'Step ids must be unique in the whole runbook, including `undo` steps, because `steps.ID` must refer to one step.',
  NAME_TAKEN: 'The name is already used for something else in this scope.',
  UNKNOWN_ACTION: 'There is no action with this name. `quorate actions` lists all actions.',
  GATE_EFFECT: 'A gate repeats its action, so the effect of the action must be `read`.',
  EFFECT_HERE:
    'An action that takes a member out of service or destroys data is not allowed here. In `always` it would run after a cancel or a failure, without a decision by a person. In `parallel`, or in `forEach` with `maxParallel`, two members could be down at once.',
  NOTHING_TO_UNDO: 'The step changes nothing, so its `undo` would never run. Remove the `undo`.',
  NO_RETURN:
    '`noReturn` means that nothing up to this step can be undone once the step is done. It is not allowed together with `undo`, inside `undo`, or in parallel steps.',
  UNKNOWN_INPUT: 'The action or the called runbook has no input with this name.',
  UNKNOWN_RUNBOOK:
    'There is no runbook with this name. Runbooks are searched in the directory of this one, in the library, and in the directories of QUORATE_RUNBOOKS.',
  CALLED_BROKEN: 'The called runbook has errors. They are listed too.',
  CALL: 'The runbook cannot be called here: it would call itself, its name is ambiguous, the calls are nested too deep or have too many steps, or it requires `quorum: lost` and the caller does not.',
  EXPRESSION_SYNTAX: 'The expression is not valid CEL. The position is where parsing stopped.',
  EXPRESSION_TYPE:
    'The types in the expression do not match, or its result has the wrong type for this place. A condition must be a `bool`.',
  EXPRESSION_LIMIT:
    'The expression is too large, nested too deep, or has too many loops inside each other. Split it with a `set` step.',
  UNKNOWN_NAME:
    'The variable, step, input or field does not exist here. An expression can read only the steps before its own.',
  MAY_BE_ABSENT:
    'The step may not have run when the expression is evaluated: it has an `if`, may be skipped, or may fail while the run continues. Read its outputs in the same group or under the same `if`. Read the outputs of a `parallel` branch after the `parallel` step.',
  PATTERN:
    "A pattern for `matches`, or an input's `pattern`, must be a literal that can be matched in linear time: at most 200 characters, no back-references, no look-around, and no repetitions that multiply to thousands.",
  TEMPLATE:
    'A `${{` has no `}}`, there is no expression between them, or the template is in a place where templates are not evaluated. As a warning: a text has `{{ name }}` or `${name}`, which stays as it is.',
  UNKNOWN_HOST: 'The inventory has no host with this name.',
  HOST_TWICE: 'The cluster or group lists the host twice. A host can run only one member of a cluster.',
  SPARE_IS_MEMBER: 'The spare host already runs a member of the same cluster.',
  SAME_ENDPOINT:
    'Two members or spares of a cluster, or members of two clusters, have the same address and port. Clusters may share a spare.',
  VIA: 'The hosts to connect through (`ssh.via`) form a circle.',
} as const satisfies Readonly<Record<string, string>>

export type Code = keyof typeof codes

/** The reference of all codes, as Markdown. */
export function codesMarkdown(): string {
  const sections = Object.entries(codes).map(([code, text]) => `## ${code}\n\n${text}\n`)
  const head =
    '# Errors in runbooks and inventories\n\nGenerated from `dsl/yaml/codes.ts`. Do not edit this page.\n'
  return [head, ...sections].join('\n')
}
