// Jest's Node environment with an ordinary global object. Jest's own is a proxy behind V8 interceptors, which makes
// every use of `Buffer`, `Date` or `Object` a call into C++. Source: Node, vm, "vm.constants.DONT_CONTEXTIFY".
const vm = require('node:vm')
const { TestEnvironment } = require('jest-environment-node')

const { createContext } = vm

module.exports = class extends TestEnvironment {
  constructor(...args) {
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY)
    super(...args)
    vm.createContext = createContext
  }
}
