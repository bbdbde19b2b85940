// An oxlint rule: a command that a message suggests gets its values only through the template `sh`, which quotes them.

/** Stands for a value in the text of a template or of a concatenation. */
const VALUE = '\u{e000}'
/** From a program's name, at a place where a command can begin, to the end of the line, the sentence or the code span. */
const COMMAND =
  /(?<=^\s*|: |`|\$\(|\b(?:run|with|npx|use) |=\S* )(?:synod|curl|kcat|wscat|echo|chmod|chown|export|mkdir|rm|mv|systemctl) (?:(?!\. |, )[^`\n])*/gm
/** An option with its value, which the reader is to add to a command. */
const OPTION = /(?<=^ +|: |\(|\u{e000} |\b(?:[Aa]dd|with) )--[a-z-]+ ['"]?\u{e000}\S*/gu

const commandsWithValues = (text) =>
  [COMMAND, OPTION].flatMap((pattern) => text.match(pattern) ?? []).filter((each) => each.includes(VALUE))

function textOf(node) {
  if (node.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.cooked).join(VALUE)
  if (node.type === 'BinaryExpression' && node.operator === '+') return textOf(node.left) + textOf(node.right)
  if (node.type === 'TaggedTemplateExpression') return ''
  return typeof node.value === 'string' ? node.value : VALUE
}

/** Quotes around a value would undo those that the template adds. */
function hasQuotedValue(command) {
  return (command.match(/'[^']*'|"[^"]*"/g) ?? []).some((quoted) => quoted.includes(VALUE))
}

function create(context) {
  const check = (node) => {
    const commands = commandsWithValues(textOf(node))
    if (node.parent.type !== 'TaggedTemplateExpression' && commands.length > 0)
      context.report({
        node,
        message: 'Write a command with values as sh`…` (src/base/codec/shell-word.ts).',
      })
    else if (commands.some(hasQuotedValue))
      context.report({ node, message: 'sh quotes each value itself, so remove the quotes around it.' })
  }
  return { TemplateLiteral: check, BinaryExpression: check }
}

export const suggestedCommands = { create }
