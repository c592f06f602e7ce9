/**
 * A shell line that lets a script find programs in /usr/local, where installers such as kubespray put ctr, crictl and
 * kubeadm. sudo replaces PATH by its `secure_path`, which lacks these directories on RHEL.
 */
export const withLocalPrograms = 'PATH=$PATH:/usr/local/sbin:/usr/local/bin\n'
