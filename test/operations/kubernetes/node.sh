#!/bin/bash
# PID 1 of a node, in namespaces of its own: node.sh NAME FOLDER KUBELET FLAG…
set -eu
[ $$ = 1 ] || { echo 'This must run in namespaces of its own.' >&2; exit 1; }

# A namespace of control groups begins at the groups that its first process is in.
if [ -n "$CGROUPS" ]; then
  for group in $CGROUPS; do echo $$ > "$group/cgroup.procs"; done
  CGROUPS='' exec unshare --cgroup bash "$0" "$@"
fi

name=$1 folder=$2
shift 2
hostname "$name"
mount --make-rprivate /

# A new /sys shows the node's own interfaces, and hides the machine's control groups.
mount -t sysfs sysfs /sys
if [ "$CGROUP_VERSION" = 2 ]; then
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  # A group cannot have both processes and controllers for its children.
  mkdir /sys/fs/cgroup/init
  echo $$ > /sys/fs/cgroup/init/cgroup.procs
  for controller in $(< /sys/fs/cgroup/cgroup.controllers); do
    echo "+$controller" > /sys/fs/cgroup/cgroup.subtree_control
  done
else
  mount -t tmpfs cgroups /sys/fs/cgroup
  for controllers in $(cut -d: -f2 /proc/self/cgroup); do
    mkdir "/sys/fs/cgroup/${controllers#name=}"
    mount -t cgroup -o "${controllers/#name=/none,name=}" cgroup "/sys/fs/cgroup/${controllers#name=}"
  done
fi

mount --bind "/run/$name" /run
for path in /var/lib /var/log; do
  mkdir -p "$folder$path"
  mount --bind "$folder$path" "$path"
done

# No namespace covers these settings, and a kubelet would change them for the whole machine. So it
# gets plain files that have the values it wants.
for setting in $KERNEL_SETTINGS; do
  path=/proc/sys/${setting%=*}
  echo "${setting#*=}" > "/run/${path##*/}"
  mount --bind "/run/${path##*/}" "$path"
  [ "$path" -ef "/run/${path##*/}" ] || { echo "$path is still the machine's own." >&2; exit 1; }
done
mount --make-rshared /

containerd --config "$folder/containerd.toml" &
"$@" &
wait -n
