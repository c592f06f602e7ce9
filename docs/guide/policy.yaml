# yaml-language-server: $schema=../policy.schema.json
roles:
  operator: [ada, linus]
  lead: [grace]
decisions: # anyone can make the decisions that are not listed here
  rollback: [operator, lead]
  abort: [operator, lead]
