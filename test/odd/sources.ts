/** The sources that the oddities and faults were taken from. */

export const github = (repository: string, issue: number): string =>
  `https://github.com/${repository}/issues/${issue}`

export const etcd = (issue: number): string => github('etcd-io/etcd', issue)

export const manual = (page: string): string => `https://etcd.io/docs/v3.5/${page}/`

export const kubespray = (template: string): string =>
  `kubernetes-sigs/kubespray, roles/etcd/templates/${template}`
