package main

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// A router drops a packet that would have to wait in its queue for longer than this.
const longestQueue = 200 * time.Millisecond

// line joins two TUN devices with a delay and a rate. Many kernels lack netem, which would do this.
type line struct {
	oneWay        time.Duration
	bitsPerSecond float64
	bytes         atomic.Int64
}

type delayedPacket struct {
	content  []byte
	arriveAt time.Time
}

// open creates the devices NAME-near and NAME-far, which last as long as this process.
func (l *line) open(asked request) (any, error) {
	l.oneWay = time.Duration(asked.Seconds / 2 * float64(time.Second))
	l.bitsPerSecond = asked.BitsPerSecond
	near, err := openDevice(asked.Name + "-near")
	if err != nil {
		return nil, err
	}
	far, err := openDevice(asked.Name + "-far")
	if err != nil {
		return nil, err
	}
	for from, to := range map[*os.File]*os.File{near: far, far: near} {
		inTransit := make(chan delayedPacket, 100_000)
		go l.admit(from, inTransit)
		go deliver(inTransit, to)
	}
	return map[string]any{}, nil
}

// carried answers how many bytes of IP packets have crossed in both directions since the last call.
func (l *line) carried(request) (any, error) {
	return l.bytes.Swap(0), nil
}

func (l *line) admit(from *os.File, inTransit chan<- delayedPacket) {
	defer close(inTransit)
	var busyUntil time.Time
	buffer := make([]byte, 65_536)
	for {
		length, err := from.Read(buffer)
		if err != nil {
			return
		}
		now := time.Now()
		wait := max(busyUntil.Sub(now), 0)
		if wait > longestQueue {
			continue
		}
		sending := time.Duration(float64(8*length) / l.bitsPerSecond * float64(time.Second))
		busyUntil = now.Add(wait + sending)
		l.bytes.Add(int64(length))
		inTransit <- delayedPacket{append([]byte(nil), buffer[:length]...), busyUntil.Add(l.oneWay)}
	}
}

func deliver(inTransit <-chan delayedPacket, to *os.File) {
	for packet := range inTransit {
		time.Sleep(time.Until(packet.arriveAt))
		// A device that is not up yet refuses the packet, which is then lost as on any line.
		to.Write(packet.content)
	}
}

func openDevice(name string) (*os.File, error) {
	descriptor, err := syscall.Open("/dev/net/tun", syscall.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	// The kernel's struct ifreq has 40 bytes, and begins with the name and the flags.
	var ifreq [40]byte
	copy(ifreq[:syscall.IFNAMSIZ-1], name)
	*(*uint16)(unsafe.Pointer(&ifreq[syscall.IFNAMSIZ])) = syscall.IFF_TUN | syscall.IFF_NO_PI
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(descriptor), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&ifreq)))
	if errno != 0 {
		return nil, errno
	}
	return os.NewFile(uintptr(descriptor), name), nil
}
