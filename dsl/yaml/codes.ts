/** All problem codes, each with its meaning and remedy. `docs/reference/errors.md` is generated from this list. */
export const codes = {
  FILE_TOO_BIG:
    'Files are limited to 256 KiB. The size is checked before parsing. Split a runbook with `call`. Split an inventory into files in one directory, and set QUORATE_INVENTORY to that directory.',
  NESTED_TOO_DEEP:
    'Lists and maps can be nested at most 64 levels deep. Deeper nesting could crash the parser, so it is rejected before parsing.',
  YAML_SYNTAX:
    'The file is not valid YAML. The position is where parsing stopped. The cause is often on the line above: a missing quote, a tab or wrong indentation.',
  ENCODING:
    'The file is neither UTF-8 nor UTF-16 with a byte-order mark. Save it as UTF-8. Most editors offer this under "Save as" or "Encoding".',
  MORE_THAN_ONE_DOCUMENT:
    'A file can contain only one YAML document. Remove the `---` line and everything below it, or move that part to its own file.',
  DUPLICATE_KEY:
    'A map contains the same key twice, or two inventory files define the same name. Remove or rename one of them.',
  KEY_NOT_TEXT: 'Keys must be strings. A list, a map or an empty key is not allowed.',
  FORBIDDEN_KEY:
    'The keys `__proto__`, `constructor` and `prototype` are not allowed, because they have a special meaning in JavaScript.',
  ALIAS:
    'An alias (`*name`) must come after its anchor (`&name`), and a merge key (`<<`) only accepts maps. Aliases can add at most 256 KiB to a file.',
  TAG: 'YAML tags (`!name`) are not allowed. Quote the value if it is meant to be a string.',
  NUMBER:
    'JSON cannot represent the number exactly: it is infinite, not a number, or an integer beyond 2^53. Quote it if it should be a string.',
  REWRITTEN:
    'Warning: YAML interprets the value differently from how it is written: `3.10` as 3.1, `0644` as 644, `1e3` as 1000, `see #ops` as "see". Quote it to keep it as a string, or write the intended value.',
  EMPTY_FILE: 'The file is empty or contains only comments.',
  MISSING: 'A required key is missing. The position points to the map that lacks the key.',
  UNKNOWN_KEY:
    'The key is not valid here, often because of a typo. Unknown keys are errors because a misspelled `timeout` would otherwise be silently ignored.',
  WRONG_TYPE: 'The value has the wrong type for this key.',
  WRONG_VALUE: 'The value has the right type but is not allowed here.',
  NO_EFFECT:
    'Warning: the setting or expression does not have the effect that it appears to have. `onFailure` on a group or loop does not apply to the steps inside it, and `has` is true for a field that is null.',
  REJECTION:
    'Warning: neither `rescue` nor `onFailure: continue` applies when a user rejects an `approve` or `manual` step. For optional steps, use `ask` with `type: boolean` and check its `answer` in their `if`. For optional manual work, use `skippable: true`.',
  PIPELINE:
    'Warning: `| head`, `| grep -q` and `yes |` cut off the command that writes to the pipe. In a script that has one of them, only the last command of each pipeline can therefore stop the script. Use `| sed -n 1p` and `| grep … >/dev/null`, which read all of their input.',
  SHELL_SYNTAX:
    'Warning: a list of arguments contains `|`, `&&` or a redirection. A list runs without a shell, so the program receives the operator as an argument. Write a script instead. If the program does expect that argument, write it as `${{ "|" }}`.',
  LITERAL:
    'Warning: the value is compared literally, but it looks like a list of names or a regular expression. Separate list items with commas. In the `match` of an alert rule, only `*` is special; write one rule for each alternative.',
  INTERNAL:
    'Warning: the action or part is a building block of the library. It is not in the reference, and any release can change or remove it.',
  NO_UNIT:
    'Warning: a duration is written as a plain number, which is interpreted as milliseconds. Add a unit, as in 10s or 10ms. Plain numbers are meant for programs that send JSON. One below 1000 is an error.',
  STEP_KIND:
    'A step must have exactly one of `uses`, `gate`, `assert`, `approve`, `ask`, `call`, `end`, `forEach`, `manual`, `notify`, `parallel`, `phase`, `repeat`, `set`, `steps`, `switch` or `wait`. Only `forEach` and `repeat` can also have `steps`.',
  STEP_KEY: 'The key exists but is not allowed on this kind of step or in this position.',
  DUPLICATE_ID:
    'Step ids must be unique across the whole runbook, including `undo` steps, because `steps.ID` must refer to one step.',
  NAME_TAKEN: 'The name is already used for something else in this scope.',
  UNKNOWN_ACTION: 'There is no action with this name. `quorate actions` lists all actions.',
  GATE_EFFECT: 'A gate repeats its action, so the effect of the action must be `read`.',
  EFFECT_HERE:
    'An action that takes a member out of service or destroys data is not allowed here. In `always`, the action would run after a cancellation or failure without a decision from an operator. In `parallel`, or in `forEach` with `maxParallel`, two members could be down at once.',
  NOTHING_TO_UNDO: 'The step changes nothing, so its `undo` would never run. Remove the `undo`.',
  NO_RETURN:
    '`noReturn` means that nothing up to this step can be undone once the step is done. `noReturn` is not allowed together with `undo`, inside `undo`, or in parallel steps.',
  UNKNOWN_INPUT: 'The action or the called runbook has no input with this name.',
  UNKNOWN_RUNBOOK:
    'There is no runbook with this name. Quorate looks in the directory of the calling runbook, in the library, and in the directories listed in QUORATE_RUNBOOKS.',
  CALLED_BROKEN: 'The called runbook has errors, which are also listed.',
  CALL: 'The runbook cannot be called here. Possible causes: the runbook would call itself; its name is ambiguous; the calls are nested too deeply or have too many steps; or the runbook requires `quorum: lost` and the caller does not.',
  EXPRESSION_SYNTAX: 'The expression is not valid CEL. The position is where parsing stopped.',
  EXPRESSION_TYPE:
    'The types in the expression do not match, or its result has the wrong type for this context. A condition must be a `bool`.',
  EXPRESSION_LIMIT:
    'The expression is too large, is nested too deeply, or has too many nested loops. Split it with a `set` step.',
  UNKNOWN_NAME:
    'The variable, step, input or field does not exist here. An expression can only refer to earlier steps.',
  MAY_BE_ABSENT:
    'The step may not have run when the expression is evaluated. This applies to a step that has an `if`, can be skipped, or can fail while the run continues. Read the outputs of the step in the same group or under the same `if`. Read the outputs of a `parallel` branch after the `parallel` step.',
  PATTERN:
    "A pattern for `matches`, or an input's `pattern`, must be a literal that can be matched in linear time: at most 200 characters, no backreferences, no lookarounds, and no repetition counts that multiply into the thousands.",
  TEMPLATE:
    'A `${{` has no closing `}}`, the braces contain no expression, templates are not evaluated in this position, or the `for`, `if`, `else` and `end` of a template file do not match. As a warning, this code means that a string contains `{{ name }}` or `${name}`, which is not substituted, or that it is an expression without `${{ }}`, such as `inputs.n + 1`.',
  TEMPLATE_FILE:
    "The template file cannot be used. It must be a regular text file in the runbook's directory or below it, and its errors are listed with their own positions.",
  UNKNOWN_HOST: 'The inventory has no host with this name.',
  HOST_TWICE: 'The cluster or group lists the host twice. A host can run only one member of each cluster.',
  VARIABLE_CONFLICT:
    'Groups of the same host set a variable to different values, and neither the host nor `overrides` decides between them.',
  SPARE_IS_MEMBER: 'The spare host already runs a member of the same cluster.',
  SAME_ENDPOINT:
    'The same address and port are used twice, either by members or spares of one cluster or by members of different clusters. Clusters are allowed to share a spare.',
  VIA: 'The jump hosts (`ssh.via`) form a cycle.',
} as const satisfies Readonly<Record<string, string>>

export type Code = keyof typeof codes

/** Generates the Markdown reference for all codes. */
export function codesMarkdown(): string {
  const sections = Object.entries(codes).map(([code, text]) => `## ${code}\n\n${text}\n`)
  const head =
    '# Errors in runbooks and inventories\n\nGenerated from `dsl/yaml/codes.ts`. Do not edit this page.\n'
  return [head, ...sections].join('\n')
}
